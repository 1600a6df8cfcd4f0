import { CodedError, unreachable } from '@reeve/base';
import type { NamespaceBounds, TaskId } from '@reeve/tasks';

/** So many names a message tells. */
const NAMES_SHOWN = 20;

const BOUND_NAMES = { tasks: 'unfinished tasks', bytes: 'bytes', workers: 'workers' } as const;

/** Why a request about tasks was not carried out. */
export type TaskStoreFacts =
  /** No master has ever made the znodes below this root. */
  | { readonly code: 'not_initialised'; readonly root: string }
  /** The engine refused to make a folder, by the protocol's name of the error. */
  | { readonly code: 'not_initialisable'; readonly path: string; readonly reason: string }
  /** There is no task of this id (any more). */
  | { readonly code: 'task_unknown'; readonly taskId: TaskId }
  /** Only a finished task can be redriven. */
  | { readonly code: 'task_not_finished'; readonly taskId: TaskId }
  /** Not an id as `newTaskId` makes them: it would lie in no bucket. */
  | { readonly code: 'task_id_invalid'; readonly taskId: TaskId }
  /** What is asked takes more bytes than `RECORD_BYTES_MAX`. */
  | { readonly code: 'spec_too_large'; readonly taskId: TaskId; readonly bytes: number; readonly bytesMax: number }
  /** What is asked cannot be written as JSON that everybody can read. */
  | { readonly code: 'spec_invalid'; readonly taskId: TaskId; readonly reason: string }
  /** Older masters made the znodes below this root: there is no folder for unique keys. */
  | { readonly code: 'uniques_missing'; readonly root: string }
  /** The same for marks of tasks whose end somebody is to be told of. */
  | { readonly code: 'notices_missing'; readonly root: string }
  /** A task with this unique key is not finished, so no other one can be run again. */
  | { readonly code: 'key_taken'; readonly taskId: TaskId; readonly key: string }
  /** The task or its unique key changed between every read and write of a change. */
  | { readonly code: 'task_contended'; readonly taskId: TaskId }
  /** There is no namespace of this name below the root. */
  | { readonly code: 'namespace_unknown'; readonly namespace: string; readonly known?: readonly string[] }
  /** Somebody deletes it, or began to. */
  | { readonly code: 'namespace_deleting'; readonly namespace: string }
  /** It has as much as it may of something. */
  | {
      readonly code: 'namespace_full';
      readonly namespace: string;
      readonly bound: keyof NamespaceBounds;
      readonly max: number;
    }
  /** Another master has become primary: whatever this one wrote since has changed nothing. */
  | { readonly code: 'deposed'; readonly epoch: number };

/** A request about tasks that was not carried out. */
export class TaskStoreError extends CodedError<TaskStoreFacts> {
  constructor(facts: TaskStoreFacts, options?: ErrorOptions) {
    super(facts, sentence(facts), options);
  }
}

function sentence(facts: TaskStoreFacts): string {
  switch (facts.code) {
    case 'not_initialised':
      return `there is nothing below ${facts.root}: start a master first, or mend the root`;
    case 'not_initialisable':
      return `${facts.path} could not be made: ${facts.reason}`;
    case 'task_unknown':
      return `there is no task ${facts.taskId}: it was never submitted, or its time of retention is over`;
    case 'task_not_finished':
      return `task ${facts.taskId} is not finished: only a finished task can be run again`;
    case 'task_id_invalid':
      return `${facts.taskId} is no task id: take a UUID version 7, in lower case`;
    case 'spec_too_large':
      return `task ${facts.taskId} takes ${facts.bytes} bytes, at most ${facts.bytesMax}: submit the address of a large payload`;
    case 'spec_invalid':
      return `task ${facts.taskId} cannot be stored: ${facts.reason}`;
    case 'uniques_missing':
      return `there is no ${facts.root}/uniques, which unique keys need: restart a master, of this release or a newer one`;
    case 'notices_missing':
      return `there is no ${facts.root}/notices, which "notify" needs: restart a master, of this release or a newer one`;
    case 'key_taken':
      return `the unique key ${JSON.stringify(facts.key)} is taken by task ${facts.taskId}, which is not finished`;
    case 'task_contended':
      return `task ${facts.taskId} was not changed because other clients keep changing it or its unique key; try again`;
    case 'namespace_unknown':
      return `there is no namespace "${facts.namespace}"${knownNames(facts.known)}: "reeve namespaces create ${facts.namespace}" makes it`;
    case 'namespace_deleting':
      return `the namespace "${facts.namespace}" is being deleted`;
    case 'namespace_full':
      return `the namespace "${facts.namespace}" has as many ${BOUND_NAMES[facts.bound]} as it may, ${facts.max}: an operator raises that by "reeve namespaces limit ${facts.namespace} --${facts.bound} …"`;
    case 'deposed':
      return `another master is primary: epoch ${facts.epoch} is over`;
    default:
      return unreachable(facts);
  }
}

/** A mistyped name is found more easily beside the right ones. */
function knownNames(names: readonly string[] = []): string {
  if (names.length === 0) return '';
  const more = names.length > NAMES_SHOWN ? `, and ${names.length - NAMES_SHOWN} more` : '';
  return `, only ${names.slice(0, NAMES_SHOWN).join(', ')}${more}`;
}
