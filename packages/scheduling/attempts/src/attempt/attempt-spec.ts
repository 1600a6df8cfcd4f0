import type { NodeCipher } from '@reeve/sdk-core/encryption';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import type { BlobReference, Devices, RecordedPayload, TaskSpec, Work } from '@reeve/tasks';
import type { StreamFailure, StreamWrite } from '@reeve/tasks/streams';
import type { DurableAnswer, DurableRequest } from '../journal/durable-messages.ts';
import type { AttemptFacts, OutputPiece, ProgressReport, RunMessage, SaveAnswer } from './messages.ts';

/** One attempt that this worker has to run. Pools and executors compare these by identity. */
export interface AttemptSpec extends AttemptFacts {
  /** Default, for an attempt without a stored task: when it starts. */
  readonly submittedAt?: number | undefined;
  /** The batch that delivered the task, even if it has since become an assignment of its own. */
  readonly batch?: string | undefined;
  /** Shared by the attempts that go into one call of a batch handler. */
  readonly bundleId?: string | undefined;
  /** Set if it stands for that call towards an executor. */
  readonly items?: readonly AttemptSpec[] | undefined;
  /** The session replaces a reference with its payload before the attempt starts, and likewise in `checkpoint`. */
  work: Work;
  readonly repeat: TaskSpec['repeat'];
  /** `announced`: the start must be recorded before the attempt runs. */
  readonly start?: 'announced' | undefined;
  readonly needs?: TaskSpec['needs'] | undefined;
  /** Set if it counts towards a limit of the cluster: it has keys or resources, or its queue has a concurrency limit. */
  readonly holdsLimits?: true | undefined;
  /** The devices that it holds until its executor reports the result. The pool sets them before it starts. */
  devices?: Devices | undefined;
  readonly sensitive?: TaskSpec['sensitive'] | undefined;
  readonly encryptionKeyId?: string | undefined;
  /** Set for an encrypted task once `work` and `checkpoint` are decrypted. Never for an HTTP worker, which has its own. */
  cipher?: NodeCipher | undefined;
  readonly fairnessKey?: string | undefined;
  readonly retainMs?: TaskSpec['retainMs'] | undefined;
  readonly pinnedTo?: string | undefined;
  /** Set if the task has a parent. */
  readonly isChild?: true | undefined;
  /** Number of retries that the policy allows if this attempt fails. Default: 0. */
  readonly retriesLeft?: number | undefined;
  /** Number of attempts that only resumed the task, including this one. Default: 0. */
  readonly resumptions?: number | undefined;
  /** Number of the run, which each manual retry raises. The first is 0. */
  readonly run: number;
  /** Number of restarts by its durable handler. Default: 0. */
  readonly restarts?: number | undefined;
  /** The latest state saved by this or an earlier attempt. */
  readonly checkpoint?: {
    state: unknown;
    stateBlob?: BlobReference | undefined;
    payload?: RecordedPayload | undefined;
  };
  /** When the worker received it and its values, by `performance.now()`. */
  queuedMs: number;
  /** Whether the task may have chunks that a new start makes void. */
  hasStreams?: boolean | undefined;
}

/** The worker's services for running attempts. */
export interface AttemptRequests {
  /** Saves a checkpoint for the next attempt. */
  save(spec: AttemptSpec, state: unknown): Promise<SaveAnswer>;
  /** Submits, awaits or changes a child task. Never rejects. */
  child(spec: AttemptSpec, request: ChildRequest): Promise<ChildAnswer>;
  /** Serves the journal of a durable handler or workflow. Never rejects. */
  journal(spec: AttemptSpec, request: DurableRequest): Promise<DurableAnswer>;
  /** Aborts all attempts if the worker's lease has expired. */
  checkLease?(): void;
  stream(spec: AttemptSpec, write: StreamWrite): void;
  /** Resolves when the attempt's stream writes are stored, or with the reason why they are not. */
  flush(spec: AttemptSpec): Promise<StreamFailure | undefined>;
  output(spec: AttemptSpec, pieces: readonly OutputPiece[]): void;
  progress(spec: AttemptSpec, progress: ProgressReport): void;
}

/** @param n the sequence number of the attempt within its runner */
export function toRunMessage(spec: AttemptSpec, n: number): RunMessage {
  const { taskId, queue, attempt, workerId, fence, timeoutMs, work, schedule, trace, tags } = spec;
  const retriesLeft = spec.repeat === 'once' ? undefined : (spec.retriesLeft ?? 0);
  const saved = spec.checkpoint?.state;
  return {
    kind: 'run',
    n,
    taskId,
    queue,
    submittedAt: spec.submittedAt ?? Date.now(),
    attempt,
    workerId,
    release: spec.release,
    fence,
    timeoutMs,
    work,
    schedule,
    shard: spec.shard,
    devices: spec.devices,
    trace,
    saved,
    savedPayload: spec.checkpoint?.payload,
    tags,
    retriesLeft,
    deferrals: spec.deferrals,
    hasStreams: spec.hasStreams,
    hasJournal: spec.hasJournal,
    isEncrypted: spec.encryptionKeyId === undefined ? undefined : true,
    cipherKeyId: spec.cipher?.keyId,
    items: spec.items?.map((item) => toRunMessage(item, n)),
  };
}
