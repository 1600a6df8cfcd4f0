import { deferred, eachLimited } from '@reeve/base';
import { BATCH_VALUES_MAX, TaskStore } from '@reeve/task-store';
import {
  findPayloadBlob,
  INLINE_BYTES_MIN,
  isSerialKey,
  type Layout,
  RECORD_BYTES_MAX,
  readInput,
  type Work,
  withInput,
} from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { PreparedTask } from '../submit/prepared-task.ts';
import { encodeTask } from '../submit/task-writer.ts';
import { LargeValues, withUploads } from './large-values.ts';

/** Enough to fill a batch of uploads. The blob client bounds the bytes and the requests. */
const UPLOADS_IN_FLIGHT = BATCH_VALUES_MAX;
/** No options of a handler's task take more than this. */
const OPTIONS_BYTES_MAX = 64 * 1024;
/** Room for the fields that the write of a spec adds. */
const LATE_FIELDS_BYTES = 256;

type Task = Pick<PreparedTask, 'taskId' | 'spec' | 'id' | 'abandoned'>;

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
