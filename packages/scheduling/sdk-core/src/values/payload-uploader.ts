import { isDeepStrictEqual } from 'node:util';
import { deferred, eachLimited, isNestedDeeper, measureJson, messageOf, NESTING_MAX } from '@reeve/base';
import { BATCH_VALUES_MAX, encodeBlob, hashBlob, TaskStore } from '@reeve/task-store';
import {
  estimateJsonSize,
  findPayloadBlob,
  INLINE_BYTES_MIN,
  isSerialKey,
  type Layout,
  type NewTask,
  RECORD_BYTES_MAX,
  readInput,
  SerializedValue,
  type TaskSpec,
  type Work,
  withInput,
} from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { invalid } from '../submit/invalid-task.ts';
import { encodeTask } from '../submit/task-writer.ts';
import { LargeValues } from './large-values.ts';
import { withUploads } from './with-uploads.ts';

/** Enough to fill a batch of uploads. The blob client bounds the bytes and the requests. */
const UPLOADS_IN_FLIGHT = BATCH_VALUES_MAX;
/** No options of a handler's task take more than this. */
const OPTIONS_BYTES_MAX = 64 * 1024;
/** Room for the fields that the write of a spec adds. */
const LATE_FIELDS_BYTES = 256;

interface Task extends NewTask {
  readonly id: 'given' | 'derived' | 'made';
  /** Ends the upload of a child, whose submit has no signal of its own. */
  readonly abandoned?: AbortSignal;
}

/** Moves large payloads into the blob store before their tasks are written. */
export class PayloadUploader {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #values: LargeValues;
  /** By serial or deduplication key: resolves when the last delayed submit with that key has begun its write. */
  readonly #turns = new Map<string, Promise<unknown>>();

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
    this.#values = LargeValues.of({ connection, layout });
  }

  /** Calls `write` at once, unless the tasks need an upload or must stay behind tasks that do. */
  run<Own extends Task, Options extends CallOptions, T>(
    tasks: readonly Own[],
    options: Options,
    write: (tasks: readonly Own[], options: Options) => Promise<T>,
  ): Promise<T> {
    const isBehind = this.#turns.size > 0 && tasks.flatMap(listOrderedKeys).some((key) => this.#turns.has(key));
    if (!isBehind && tasks.every(this.#isInline)) return write(tasks, options);
    return withUploads({ connection: this.#connection, layout: this.#layout }, options, ({ signal, noteUploaded }) =>
      this.#uploadFirst(tasks, { options, noteUploaded }, (ready) => write(ready, { ...options, signal })),
    );
  }

  readonly #isInline = ({ spec }: Task): boolean => {
    const { work } = spec;
    if (work.kind === 'command') return true;
    return (
      work.payloadBlob === undefined && this.#values.blobs.isInline(work.payload, RECORD_BYTES_MAX - OPTIONS_BYTES_MAX)
    );
  };

  async #uploadFirst<Own extends Task, T>(
    tasks: readonly Own[],
    { options, noteUploaded }: { readonly options: CallOptions; readonly noteUploaded: () => void },
    write: (tasks: readonly Own[]) => Promise<T>,
  ): Promise<T> {
    const keys = [...new Set(tasks.flatMap(listOrderedKeys))];
    const earlier = Promise.all(keys.map((key) => this.#turns.get(key)));
    const begun = deferred<void>();
    const turn = earlier.then(() => begun.promise);
    for (const key of keys) this.#turns.set(key, turn);
    void turn.then(() => {
      for (const key of keys) if (this.#turns.get(key) === turn) this.#turns.delete(key);
    });
    try {
      const ready = [...tasks];
      await eachLimited(tasks.entries(), UPLOADS_IN_FLIGHT, async ([at, task]) => {
        if (this.#isInline(task)) return;
        const work = await this.#upload(task, { ...options, signal: options.signal ?? task.abandoned });
        if (findPayloadBlob(work) !== undefined) noteUploaded();
        ready[at] = { ...task, spec: { ...task.spec, work } };
      });
      await earlier;
      return write(ready);
    } finally {
      begun.resolve();
    }
  }

  async #upload({ taskId, spec, id }: Task, options: CallOptions): Promise<Work> {
    const { work } = spec;
    // A blob belongs to one task, so the retry of an archived task gets a copy.
    const original = findPayloadBlob(work);
    const input = original === undefined ? readInput(work) : await this.#values.load(original, options);
    const bare = encodeTask({ taskId, spec: { ...spec, work: withInput(work, null) } }).data.length;
    const inlineMax = Math.max(INLINE_BYTES_MIN, RECORD_BYTES_MAX - LATE_FIELDS_BYTES - bare);
    // Every replay of a parent submits its children again.
    const [known] =
      id === 'given' || spec.parent !== undefined
        ? await this.#connection.run(
            (client, request) => new TaskStore(client, this.#layout).readSpecs([taskId], request),
            options,
          )
        : [];
    const existing = known?.kind === 'found' ? findPayloadBlob(known.value.work) : undefined;
    const blob = await this.#values.store(
      input,
      { taskId, what: 'payload', inlineMax, existing, waiter: spec.parent },
      options,
    );
    return blob === undefined ? withInput(work, input) : withInput(work, null, blob);
  }
}

function listOrderedKeys({ spec: { keys = [], unique } }: Task): readonly string[] {
  return [...keys.filter(isSerialKey), ...(unique === undefined ? [] : [unique.hash])];
}

/** Whether a valid spec is known to have an encoding without being serialized. Only its work could prevent that. */
export function isSurelyEncodable({ work }: TaskSpec): boolean {
  if (work.kind === 'command') return false;
  try {
    return estimateJsonSize(work.payload, INLINE_BYTES_MIN) <= INLINE_BYTES_MIN;
  } catch {
    return false;
  }
}

/** Validates a payload, which may need the blob store, and returns the spec without it. @throws ReeveError `invalid_task` */
export function checkLargePayload(spec: TaskSpec): TaskSpec {
  const input = readInput(spec.work);
  try {
    const size = estimateJsonSize(input);
    if (size <= INLINE_BYTES_MIN) return spec;
    // A lower estimate shows that the value is shallow and has no `toJSON`, so only the submit has to serialize it.
    if (input instanceof SerializedValue ? isOverLimits(input) : size >= RECORD_BYTES_MAX) encodeBlob(input, 'payload');
  } catch (error) {
    throw invalid(messageOf(error));
  }
  return { ...spec, work: withInput(spec.work, null) };
}

function isOverLimits({ json }: SerializedValue): boolean {
  return json.length >= RECORD_BYTES_MAX || isNestedDeeper(json, NESTING_MAX);
}

/** Whether one of the payloads is in a blob, and both have the same value. */
export async function isSameLargeInput(
  works: readonly [Work, Work],
  values: LargeValues,
  options: CallOptions,
): Promise<boolean> {
  if (!works.some(findPayloadBlob)) return false;
  const [aBytes, bBytes] = works.map((work) => findPayloadBlob(work)?.bytes ?? measureJson(readInput(work)));
  if (aBytes !== bBytes) return false;
  const load = (work: Work) => {
    const blob = findPayloadBlob(work);
    return blob === undefined ? JSON.parse(JSON.stringify(readInput(work) ?? null)) : values.load(blob, options);
  };
  const [a, b] = await Promise.all(works.map(load));
  return isDeepStrictEqual(a, b);
}

/** Replaces the payload with its hash, which is the same whether it is inline or in a blob. */
export function toHashedWork(work: Work): Work {
  return withInput(work, findPayloadBlob(work)?.sha256 ?? hashBlob(JSON.stringify(readInput(work) ?? null)));
}
