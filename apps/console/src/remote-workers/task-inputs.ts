import type { AttemptSpec, WorkerSession } from '@reeve/execution';
import type { DeliveredTask, RemotePool } from '@reeve/execution/remote';
import { isFinalBlobError } from '@reeve/task-store';
import { type BlobReference, estimateJsonSize } from '@reeve/tasks';
import type { ValueReference, ValueReferences } from './lease.ts';
import type { TurnAnswer, TurnRequest } from './turn-schemas.ts';
import { INLINE_BYTES_MAX } from './worker-values.ts';

/** A response takes no further tasks once it has this many bytes of inputs. The next poll gets the others. */
const RESPONSE_BYTES_TARGET = 1024 * 1024;

type ApiTask = TurnAnswer['tasks'][number];

export interface TaskInputsOptions {
  readonly pool: RemotePool;
  readonly values: WorkerSession['values'];
  readonly references: ValueReferences;
  /** Called when a task that was held back can be sent. */
  readonly onLoaded: () => void;
  /** Fires when this console stops serving the worker. */
  readonly closed: AbortSignal;
}

/** Puts tasks with their payloads and checkpoints into a response, without waiting for the blob store. */
export class TaskInputs {
  readonly #options: TaskInputsOptions;
  readonly #loading = new WeakSet<AttemptSpec>();

  constructor(options: TaskInputsOptions) {
    this.#options = options;
  }

  /** Returns the tasks to send now. The lease omits the others, so the pool delivers them again. */
  toApiTasks(tasks: readonly DeliveredTask[], { downloads }: Pick<TurnRequest, 'downloads'>): ApiTask[] {
    const { pool, values, references } = this.#options;
    const isSeparate = (blob?: BlobReference) => downloads === true && (blob?.bytes ?? 0) > INLINE_BYTES_MAX;
    const sent: ApiTask[] = [];
    let room = RESPONSE_BYTES_TARGET;
    // A task that another console has delivered was added without its values.
    const unloaded = tasks.filter(
      ({ spec }) =>
        values.needsLoad(spec) && Object.values(values.findInputBlobs(spec)).some((blob) => blob && !isSeparate(blob)),
    );
    for (const task of unloaded) this.#load(task);
    // A bundle is sent whole or not at all.
    const toCall = ({ taskId, spec }: DeliveredTask) => spec.bundleId ?? taskId;
    const heldBack = new Set(unloaded.map(toCall));
    const begun = new Set<string>();
    for (const task of tasks) {
      if (heldBack.has(toCall(task)) || (room <= 0 && !begun.has(toCall(task)))) continue;
      begun.add(toCall(task));
      const { taskId, fence, spec } = task;
      const blobs = values.findInputBlobs(spec);
      const one = toApiTask(task);
      // The console's engine enforces a durable handler's timeout, so the worker must not.
      if (pool.handlers.isDurable(spec)) delete one.timeoutMs;
      for (const input of ['payload', 'saved'] as const) {
        const blob = blobs[input];
        if (blob !== undefined && isSeparate(blob))
          one[`${input}Reference`] = references.seal({ taskId, fence, of: input, blob });
        else one[input] = readInput(spec, input);
        room -= estimateJsonSize(one[input], RESPONSE_BYTES_TARGET);
      }
      sent.push(one);
    }
    return sent;
  }

  /** Returns a delivered task's input, if it is in memory. */
  find({ taskId, fence, of }: ValueReference): unknown {
    const { pool, values } = this.#options;
    const spec = pool.given(taskId, fence)?.spec;
    return spec === undefined || of === 'upload' || values.needsLoad(spec) ? undefined : readInput(spec, of);
  }

  /** After a failure that may pass, the next poll tries again. */
  #load(task: DeliveredTask): void {
    const { pool, values, onLoaded, closed } = this.#options;
    const { taskId, fence, spec, at: startedAt } = task;
    if (this.#loading.has(spec)) return;
    this.#loading.add(spec);
    const onError = (cause: unknown) => {
      if (!isFinalBlobError(cause) || pool.given(taskId, fence) !== task) return;
      pool.end(task, {
        kind: 'failed',
        error: { code: cause.code, message: cause.message },
        retry: 'never',
        startedAt,
      });
    };
    void values
      .load(spec, { signal: closed })
      .then(onLoaded, onError)
      .finally(() => this.#loading.delete(spec));
  }
}

function readInput({ work, checkpoint }: AttemptSpec, of: 'payload' | 'saved'): unknown {
  if (of === 'saved') return checkpoint?.state;
  return work.kind === 'handler' ? work.payload : undefined;
}

function toApiTask({ taskId, fence, spec }: DeliveredTask): ApiTask {
  const { attempt, work, queue, timeoutMs, repeat, trace, deferrals, submittedAt, retriesLeft, tags, schedule } = spec;
  return {
    taskId,
    fence,
    attempt,
    handler: work.kind === 'handler' ? work.handler : '',
    queue,
    ...(submittedAt !== undefined && { submittedAt }),
    ...(retriesLeft && repeat !== 'once' && { retriesLeft }),
    ...(tags && { tags }),
    ...(spec.encryptionKeyId !== undefined && { encryptionKeyId: spec.encryptionKeyId }),
    ...(schedule && { schedule }),
    ...(deferrals && { deferrals }),
    ...(spec.resumptions && { resumptions: spec.resumptions }),
    ...(timeoutMs > 0 && { timeoutMs }),
    ...(spec.bundleId !== undefined && { bundle: spec.bundleId }),
    ...(spec.shard && { shard: spec.shard }),
    ...(repeat === 'once' && { once: true }),
    ...(spec.holdsLimits && { holdsLimits: true }),
    ...(trace && { trace }),
  };
}
