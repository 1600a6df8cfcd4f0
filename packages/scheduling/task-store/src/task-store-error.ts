import { CodedError, formatNames, unreachable } from '@reeve/base';
import { BLOB_STORE_ADVICE, type NamespaceBounds, type TaskId } from '@reeve/tasks';

/** Maximum number of names listed in a message. */
const NAMES_SHOWN = 20;

const BOUND_NAMES = { tasks: 'unfinished tasks', bytes: 'bytes', workers: 'workers' } as const;

/** The reasons why a task request fails. */
export type TaskStoreFacts =
  /** No master has initialized this root. */
  | { readonly code: 'not_initialised'; readonly root: string }
  /** No primary has migrated the data to the current version yet. */
  | { readonly code: 'data_not_migrated'; readonly root: string }
  /** A later release has written the data. `version` is undefined if it cannot be read. */
  | {
      readonly code: 'data_newer';
      readonly root: string;
      readonly version: number | undefined;
      readonly supported: number;
    }
  /** The migration cannot go on yet. `reason` says what has to happen. */
  | { readonly code: 'migration_blocked'; readonly root: string; readonly reason: string }
  /** The coordinators refuse to create this root with an open ACL, so an operator must create it with its roles. */
  | { readonly code: 'roles_required'; readonly root: string }
  /** The coordinator refused to create a folder. `reason` is the protocol's error name. */
  | { readonly code: 'not_initialisable'; readonly path: string; readonly reason: string }
  /** No task has this id. */
  | { readonly code: 'task_unknown'; readonly taskId: TaskId }
  /** Only a finished task can be retried, and only after the `parent` or joiner that replays its outcome has finished too. */
  | { readonly code: 'task_not_finished'; readonly taskId: TaskId; readonly parent?: TaskId }
  /** The reply to a retry was lost, and the task has been deleted since. */
  | { readonly code: 'retry_in_doubt'; readonly taskId: TaskId }
  /** A child that the task needs to resume was deleted. */
  | { readonly code: 'task_not_resumable'; readonly taskId: TaskId }
  /** The id is not a UUIDv7, so it maps to no bucket. */
  | { readonly code: 'task_id_invalid'; readonly taskId: TaskId }
  /** The spec exceeds `RECORD_BYTES_MAX`. */
  | { readonly code: 'spec_too_large'; readonly taskId: TaskId; readonly bytes: number; readonly bytesMax: number }
  /** The spec cannot be encoded as portable JSON. */
  | { readonly code: 'spec_invalid'; readonly taskId: TaskId; readonly reason: string }
  /** The data is not migrated yet, and has no folder for deduplication keys. */
  | { readonly code: 'uniques_missing'; readonly root: string }
  /** Likewise for notification markers. */
  | { readonly code: 'notices_missing'; readonly root: string }
  /** An unfinished task holds this deduplication key, so another task with it cannot be retried. */
  | { readonly code: 'key_taken'; readonly taskId: TaskId; readonly key: string }
  /** The task has `latestOnly`, and a later task has taken its key. `by` is absent once the key is deleted. */
  | { readonly code: 'task_superseded'; readonly taskId: TaskId; readonly key: string; readonly by: TaskId | undefined }
  /** The task or its deduplication key changed between every read and write of a change. */
  | { readonly code: 'task_contended'; readonly taskId: TaskId }
  | { readonly code: 'stream_unreadable'; readonly taskId: TaskId; readonly reason: string }
  /** No namespace has this name. */
  | { readonly code: 'namespace_unknown'; readonly namespace: string; readonly known?: readonly string[] }
  /** The namespace is being deleted. */
  | { readonly code: 'namespace_deleting'; readonly namespace: string }
  /** The namespace has reached one of its bounds. */
  | {
      readonly code: 'namespace_full';
      readonly namespace: string;
      readonly bound: keyof NamespaceBounds;
      readonly max: number;
    }
  /** Another master has become primary. This master's later writes had no effect. */
  | { readonly code: 'deposed'; readonly epoch: number };

export class TaskStoreError extends CodedError<TaskStoreFacts> {
  constructor(facts: TaskStoreFacts, options?: ErrorOptions) {
    super(facts, formatMessage(facts), options);
  }
}

function formatMessage(facts: TaskStoreFacts): string {
  switch (facts.code) {
    case 'not_initialised':
      return `No cluster is initialized at ${facts.root}. Start a master first, or check the root path. If one is running, its log says what it waits for.`;
    case 'data_not_migrated':
      return `The data at ${facts.root} is not migrated to this version of Reeve yet. Start a master of this version, and try again. If one is running, its log says what it waits for.`;
    case 'data_newer':
      return `The data at ${facts.root} has ${facts.version === undefined ? 'an unknown version' : `version ${facts.version}`}, and this release supports ${facts.supported}. Run the release that wrote it, or restore a backup from before that release.`;
    case 'migration_blocked':
      return `Cannot migrate the data at ${facts.root} yet. ${facts.reason}`;
    case 'roles_required':
      return `The cluster at ${facts.root} does not exist yet, because its roles have not been applied. As an operator, run "reeve access apply --roles FILE".`;
    case 'not_initialisable':
      return `Cannot create ${facts.path}: ${facts.reason}.`;
    case 'task_unknown':
      return `Task ${facts.taskId} not found. It was never submitted, or its retention has expired.`;
    case 'task_not_finished':
      return facts.parent === undefined
        ? `Task ${facts.taskId} has not finished. Only a finished task can be retried.`
        : `Task ${facts.taskId} cannot be retried, because task ${facts.parent} has not finished and replays its outcome. Wait for that task, or submit a new one.`;
    case 'retry_in_doubt':
      return `Task ${facts.taskId} was deleted while the connection was lost, so it is unknown whether its retry has run. Check its history before you retry it again.`;
    case 'task_not_resumable':
      return `Task ${facts.taskId} cannot resume, because a finished child was deleted and would run again. To start over, retry it with \`fresh\` (--fresh).`;
    case 'task_id_invalid':
      return `Invalid task id ${facts.taskId}: expected a lowercase UUIDv7.`;
    case 'spec_too_large':
      return `Task ${facts.taskId} is ${facts.bytes} bytes; the limit is ${facts.bytesMax}. Store a large payload elsewhere and submit its address. ${BLOB_STORE_ADVICE} Commands and workflow definitions cannot be larger.`;
    case 'spec_invalid':
      return `Task ${facts.taskId} cannot be stored: ${facts.reason}`;
    case 'uniques_missing':
      return `Unique tasks need ${facts.root}/uniques, which does not exist. Start a master, which creates it.`;
    case 'notices_missing':
      return `"notify" needs ${facts.root}/notices, which does not exist. Start a master, which creates it.`;
    case 'key_taken':
      return `The unique key ${JSON.stringify(facts.key)} is held by unfinished task ${facts.taskId}.`;
    case 'task_superseded':
      return `Task ${facts.taskId} cannot be retried, because ${facts.by === undefined ? 'a later task' : `task ${facts.by}`} has superseded it under the deduplication key ${JSON.stringify(facts.key)}.`;
    case 'stream_unreadable':
      return `Cannot read the streams of task ${facts.taskId}: ${facts.reason}`;
    case 'task_contended':
      return `Task ${facts.taskId} was not changed because other clients keep changing it or its unique key. Try again.`;
    case 'namespace_unknown':
      return `Namespace "${facts.namespace}" not found${knownNames(facts.known)}. Create it with "reeve namespaces create ${facts.namespace}".`;
    case 'namespace_deleting':
      return `Namespace "${facts.namespace}" is being deleted.`;
    case 'namespace_full':
      return `Namespace "${facts.namespace}" has reached its limit of ${facts.max} ${BOUND_NAMES[facts.bound]}. An operator can raise it with "reeve namespaces limit ${facts.namespace} --${facts.bound} …".`;
    case 'deposed':
      return `Another master is primary; epoch ${facts.epoch} has ended.`;
    default:
      return unreachable(facts);
  }
}

/** Lists the existing names, which makes a typo easy to spot. */
function knownNames(names: readonly string[] = []): string {
  if (names.length === 0) return '';
  return ` (available: ${formatNames(names, NAMES_SHOWN)})`;
}
