import type { SubmitOnlyOption } from '@reeve/tasks';
import { resolveOptions } from './resolve-options.ts';
import type { HandlerDefaults, TaskOptions } from './submit-options.ts';

/** Who applies each default to a task that is submitted by name (ADR 97). `submit`: nobody can, so such a task fails. */
const APPLIED_BY = {
  queue: 'primary',
  priority: 'primary',
  fairnessKey: 'primary',
  delayMs: 'primary',
  startWithinMs: 'primary',
  deadlineMs: 'primary',
  keys: 'primary',
  keepOrder: 'primary',
  cost: 'primary',
  on: 'primary',
  memoryMb: 'primary',
  needs: 'primary',
  tags: 'primary',
  retain: 'primary',
  timeoutMs: 'worker',
  retries: 'worker',
  backoffMs: 'worker',
  backoffMaxMs: 'worker',
  repeat: 'worker',
  sensitive: 'worker',
  trace: 'worker',
  unique: 'submit',
  debounce: 'submit',
  shards: 'submit',
  eachHost: 'submit',
  notify: 'submit',
  parallel: 'with shards or eachHost',
} as const satisfies Record<keyof TaskOptions & keyof HandlerDefaults, string>;

/** The defaults of a handler that its worker cannot apply by itself. */
export interface StartOptions {
  /** Those that the primary stores in the spec, unvalidated. */
  readonly start?: TaskOptions;
  readonly submitOnly?: readonly SubmitOnlyOption[];
}

export function pickStartOptions(defaults: HandlerDefaults): StartOptions {
  const given = Object.entries(resolveOptions(defaults)).filter(([, value]) => value !== undefined);
  const appliedBy = (who: string) => given.filter(([name]) => APPLIED_BY[name as keyof typeof APPLIED_BY] === who);
  const start = appliedBy('primary');
  const submitOnly = appliedBy('submit').flatMap(([name, value]) =>
    value === false ? [] : [name as SubmitOnlyOption],
  );
  return {
    ...(start.length > 0 && { start: Object.fromEntries(start) }),
    ...(submitOnly.length > 0 && { submitOnly }),
  };
}
