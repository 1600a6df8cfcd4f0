import { type AttemptResult, failed } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { measureJson } from '@reeve/base';
import { type BlobClient, isFinalBlobError, type TransferOptions } from '@reeve/task-store';
import {
  type BlobReference,
  CHECKPOINT_BYTES_MAX,
  type CheckpointRecord,
  findPayloadBlob,
  isWorkflow,
  RECORD_BYTES_MAX,
  type TaskId,
  withInput,
} from '@reeve/tasks';

/** Leaves room for the other fields of a status. */
const RESULT_INLINE_MAX = RECORD_BYTES_MAX - 1024;

/** The blobs from which an attempt's payload and checkpoint come. */
type InputBlobs = Readonly<Record<'payload' | 'saved', BlobReference | undefined>>;

/** Converts the values of attempts to references and back. Each call is one try. */
export class AttemptValues {
  readonly #blobs: BlobClient;
  readonly #inputBlobs = new WeakMap<AttemptSpec, InputBlobs>();

  constructor(blobs: BlobClient) {
    this.#blobs = blobs;
  }

  needsLoad({ work, checkpoint }: AttemptSpec): boolean {
    return (findPayloadBlob(work) ?? checkpoint?.stateBlob) !== undefined;
  }

  /** The same before and after `load`. */
  findInputBlobs(spec: AttemptSpec): InputBlobs {
    return this.#inputBlobs.get(spec) ?? { payload: findPayloadBlob(spec.work), saved: spec.checkpoint?.stateBlob };
  }

  /** Puts the payload and the checkpoint into the spec. @throws BlobError */
  async load(spec: AttemptSpec, given?: TransferOptions): Promise<void> {
    const { taskId, work, checkpoint } = spec;
    const options = { ...given, waiter: taskId };
    this.#inputBlobs.set(spec, this.findInputBlobs(spec));
    const blob = findPayloadBlob(work);
    if (blob !== undefined) spec.work = withInput(work, await this.#blobs.load(blob, options));
    if (checkpoint?.stateBlob === undefined) return;
    checkpoint.state = await this.#blobs.load(checkpoint.stateBlob, options);
    checkpoint.stateBlob = undefined;
  }

  needsStore(result: AttemptResult): boolean {
    return result.kind === 'succeeded' && !this.#blobs.isInline(result.result, RESULT_INLINE_MAX);
  }

  /** Returns the result to record. Rejects only if another try may succeed. */
  async storeResult(
    { taskId }: Pick<AttemptSpec, 'taskId'>,
    result: AttemptResult,
    signal?: AbortSignal,
  ): Promise<AttemptResult> {
    if (result.kind !== 'succeeded') return result;
    try {
      const resultBlob = await this.#blobs.store(result.result, {
        taskId,
        what: 'result',
        inlineMax: RESULT_INLINE_MAX,
        signal,
      });
      return resultBlob === undefined ? result : { ...result, result: undefined, resultBlob };
    } catch (error) {
      if (!isFinalBlobError(error)) throw error;
      // The status may just fit, and otherwise its encoder names the way out.
      const mayFit = error.code === 'blob_store_absent' && measureJson(result.result) <= RECORD_BYTES_MAX;
      return mayFit ? result : { ...result, ...failed('result_invalid', error.message, 'never'), isItemError: true };
    }
  }

  needsStoreState(state: unknown): boolean {
    return !this.#blobs.isInline(state, CHECKPOINT_BYTES_MAX);
  }

  /** Resolves to undefined if the state stays inline. @throws BlobError */
  storeState(taskId: TaskId, state: unknown, signal?: AbortSignal): Promise<BlobReference | undefined> {
    return this.#blobs.store(state, { taskId, what: 'state', inlineMax: CHECKPOINT_BYTES_MAX, signal });
  }

  /** Returns a small record at once, so that it is written before the attempt's next write. @throws BlobError */
  toCheckpoint(spec: AttemptSpec, state: unknown): CheckpointRecord | Promise<CheckpointRecord> {
    // A workflow bounds its own checkpoint.
    if (isWorkflow(spec) || !this.needsStoreState(state)) return toCheckpointRecord(spec, state);
    return this.storeState(spec.taskId, state).then((stateBlob) => toCheckpointRecord(spec, state, stateBlob));
  }
}

/** @param stateBlob replaces `state` */
export function toCheckpointRecord(
  { attempt, checkpoint }: AttemptSpec,
  state: unknown,
  stateBlob?: BlobReference,
): CheckpointRecord {
  const record = { state, attempt, ...(checkpoint?.payload && { payload: checkpoint.payload }) };
  return stateBlob === undefined ? record : { ...record, state: null, stateBlob };
}
