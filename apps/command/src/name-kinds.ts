import { Argument, Option } from 'commander';

/** Kinds of names that the shell can complete, mostly by querying the cluster. */
export type NameKind =
  | 'task'
  | 'task_queue'
  | 'handler'
  | 'schedule'
  | 'time_zone'
  | 'fleet'
  | 'host'
  | 'namespace'
  | 'config_key'
  | 'config_assignment'
  | 'znode'
  | 'locks'
  | 'semaphores'
  | 'elections'
  | 'barriers'
  | 'queues'
  | 'services';

const kinds = new WeakMap<Argument | Option, NameKind>();

/** Creates an argument whose values the shell can complete. */
export function nameArgument(kind: NameKind, flags: string, description?: string): Argument {
  const argument = new Argument(flags, description);
  kinds.set(argument, kind);
  return argument;
}

/** Creates an option whose values the shell can complete. */
export function nameOption(kind: NameKind, flags: string, description?: string): Option {
  const option = new Option(flags, description);
  kinds.set(option, kind);
  return option;
}

/** Returns the kind of name that an argument or option takes, if any. */
export function getNameKind(named: Argument | Option): NameKind | undefined {
  return kinds.get(named);
}
