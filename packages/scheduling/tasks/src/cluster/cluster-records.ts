/* The records of workers, the primary and namespaces. */
import type { DeclaredOptions } from '../records/declared-fields.ts';
import type { TaskId } from '../records/task-id.ts';
import type { Devices, Resources } from '../records/task-spec.ts';

/**
 * A worker's registration, stored in the ephemeral znode `workers/<workerId>`. Ids are never reused: a worker that
 * loses its session registers under a new one. So no worker is running the tasks assigned to a missing id.
 */
export interface WorkerRecord {
  readonly host: string;
  readonly pid: number;
  /** Maximum number of concurrent attempts. */
  readonly slots: number;
  readonly queues: readonly string[];
  /** The handlers that it has loaded. */
  readonly handlers: readonly string[];
  /** Those of them that have the default `once`. */
  readonly onceHandlers?: readonly string[];
  /** The defaults of those handlers that decide when and where a task starts. */
  readonly declared?: Readonly<Record<string, DeclaredOptions>>;
  /** Those of them that pin their tasks to its release. */
  readonly pinnedHandlers?: readonly string[];
  /** The event of each handler that subscribes to one. */
  readonly subscribed?: Readonly<Record<string, string>>;
  /** It takes only the tasks that are pinned to its release. */
  readonly pinnedOnly?: true;
  /** Set if an HTTP worker has encryption keys. With `required`, it runs only encrypted tasks. */
  readonly encryption?: 'optional' | 'required';
  /** Includes `commands` if it may run commands. */
  readonly runs: readonly ('handlers' | 'commands')[];
  /** `draining`: it finishes its tasks and takes no new ones. */
  readonly phase: 'accepting' | 'draining';
  /** Set if it is `draining` only because its connection has broken. */
  readonly isDisconnected?: true;
  /** The label `release` names its release. */
  readonly labels: Readonly<Record<string, string>>;
  /** The memory available to each task in MiB, if known. */
  readonly memoryMb?: number;
  /** The resources that its tasks share, including the number of each kind of device. */
  readonly resources?: Resources;
  /** The resources that are devices. A task holds whole devices. */
  readonly devices?: Devices;
  /** Up to 1,000 tasks whose last transfer of a large value is slow or has failed. It may have handed some of them back. */
  readonly awaitingBlob?: readonly TaskId[];
  /** Its tasks that run no code while they wait for the blob store. They do not count towards the limits of their queues. */
  readonly awaitingStore?: readonly TaskId[];
  /** Set while one of its tasks holds resources and waits for another task. */
  readonly hasBlockedHolder?: true;
  /** The handlers at their `concurrency` limit while one of its tasks waits for another task. It takes no more of their tasks. */
  readonly stalledHandlers?: readonly string[];
  readonly fleet: string;
  readonly startedAt: number;
  /** The address that serves its tasks' output: `http://host:port`. */
  readonly logs?: string;
  /** `run`: it runs workflows, which need no loaded handler. */
  readonly workflows?: 'run';
  /** Its fallback handler is durable, so it can continue a task that has a journal. */
  readonly hasDurableFallback?: true;
}

/** A worker's host and release, kept for after it is gone. */
export interface WorkerOrigin {
  readonly host: string;
  readonly release: string | undefined;
}

export function toWorkerOrigin({ host, labels }: Pick<WorkerRecord, 'host' | 'labels'>): WorkerOrigin {
  return { host, release: labels.release || undefined };
}

/**
 * The current primary, stored in the znode `primary`. That znode's version is the epoch, which fences all its writes.
 */
export interface PrimaryRecord {
  readonly masterId: string;
  readonly host: string;
  readonly pid: number;
  /** When it took over, on its own clock. */
  readonly since: number;
  /** Its election priority; lower ranks lead. */
  readonly rank?: number;
  /** Present while the terms of this master keep failing. */
  readonly failing?: PrimaryFailure;
}

/** Why a primary is unhealthy. */
export interface PrimaryFailure {
  /** Number of consecutive failed terms. */
  readonly terms: number;
  /** The last error. */
  readonly reason: string;
}

/** A namespace's state, stored in its root znode `namespaces/<name>`. */
export interface NamespaceRecord {
  /** `deleting`: its deletion has started, and masters have left it. */
  readonly phase: 'in_use' | 'deleting';
  /** Left by an interrupted creation. The next `create` lets it inherit the default namespace's roles, as only an operator can. */
  readonly roles?: 'to_inherit';
  readonly bounds?: NamespaceBounds;
}

/** A namespace's resource limits. An absent field means unlimited. */
export interface NamespaceBounds {
  /** Waiting and running tasks. */
  readonly tasks?: number;
  /** All stored data, including finished tasks. */
  readonly bytes?: number;
  readonly workers?: number;
}

/** Why a namespace currently rejects tasks, stored in the znode `full`, which is otherwise empty. */
export interface Fullness {
  readonly bound: 'tasks' | 'bytes';
  readonly max: number;
}
