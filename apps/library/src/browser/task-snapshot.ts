import type { ChunkEvent, OpenWait, Outcome, ResetEvent } from '@reeve/tasks';

/** The types of a task that its handler's type does not have. */
export interface TaskTypes {
  /** The argument of `context.publish()`. */
  readonly published?: unknown;
  /** The type of each stream's chunks, by its name. */
  readonly streams?: object;
  /** The type of each signal's payload, by its name. */
  readonly signals?: object;
}

type StreamsOf<Chunks> = { readonly [Name in keyof Chunks]?: readonly Chunks[Name][] };

/** What a page knows about a task. */
export interface TaskSnapshot<Result = unknown, Types extends TaskTypes = TaskTypes> {
  /** Undefined until it is known. `unavailable`: the task is gone, or the page may not read it. */
  readonly state: 'waiting' | 'running' | Outcome | 'unavailable' | undefined;
  /** `idle` without a task, and `closed` once it has finished or is unavailable. */
  readonly connection: 'idle' | 'connecting' | 'open' | 'reconnecting' | 'closed';
  readonly published: (Types extends { published: infer State } ? State : unknown) | undefined;
  /** The valid chunks of each stream that has any. */
  readonly streams: StreamsOf<Types extends { streams: infer Chunks } ? Chunks : Record<string, unknown>>;
  /** The open signal waits that this page has not answered. */
  readonly waits: readonly OpenWait[];
  readonly result: Result | undefined;
  /** Why the task has failed or is unavailable. Only the latter has a message. */
  readonly error: { readonly code: string; readonly message?: string } | undefined;
}

export const IDLE: TaskSnapshot = {
  state: undefined,
  connection: 'idle',
  published: undefined,
  streams: {},
  waits: [],
  result: undefined,
  error: undefined,
};

/** The valid chunks of a task. The limit of a task's streams bounds them. */
export class StreamChunks {
  readonly #chunks = new Map<string, Pick<ChunkEvent, 'step' | 'value'>[]>();
  readonly #changed = new Set<string>();
  #values: TaskSnapshot['streams'] = IDLE.streams;

  /** The array of a stream that has not changed stays the same object. */
  get values(): TaskSnapshot['streams'] {
    if (this.#changed.size === 0) return this.#values;
    const streams = [...this.#chunks].filter(([, chunks]) => chunks.length > 0);
    this.#values = Object.fromEntries(
      streams.map(([name, chunks]) => [
        name,
        this.#changed.has(name) ? chunks.map(({ value }) => value) : this.#values[name],
      ]),
    );
    this.#changed.clear();
    return this.#values;
  }

  add({ stream, step, value }: ChunkEvent): void {
    const chunks = this.#chunks.get(stream) ?? [];
    chunks.push({ ...(step !== undefined && { step }), value });
    this.#chunks.set(stream, chunks);
    this.#changed.add(stream);
  }

  reset({ stream, step }: ResetEvent): void {
    for (const [name, chunks] of this.#chunks) {
      if (stream !== undefined && stream !== name) continue;
      this.#chunks.set(name, stream === undefined ? [] : chunks.filter((chunk) => chunk.step !== step));
      this.#changed.add(name);
    }
  }
}
