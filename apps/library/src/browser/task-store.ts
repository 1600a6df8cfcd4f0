import { codeOf, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { FollowedEvent } from '@reeve/sdk-core/http';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import type { OpenWait } from '@reeve/tasks';
import { IDLE, StreamChunks, type TaskSnapshot } from './task-snapshot.ts';
import { openSource, type SourceTask, type TaskSource, toTaskKey } from './task-source.ts';
import { TaskWaits } from './task-waits.ts';

/** Options of the `sendSignal` of `useTask()`. */
export interface TaskSignalOptions {
  /**
   * The wait to answer. Default: the one among the rendered `waits` that accepts the signal. With `null`, the signal is
   * kept until any wait takes it, and each call sends one.
   */
  readonly wait?: string | null | undefined;
}

interface SignalRequest extends TaskSignalOptions {
  readonly name: string;
  readonly payload: unknown;
}

/** A backlog that takes longer to arrive is shown in parts. */
const BACKLOG_MS_MAX = 250;

/** The state of one task for a page, independent of any framework. It reads the task only while it has subscribers. */
export class TaskStore {
  /** The snapshot before anything is read. */
  readonly initial: TaskSnapshot;
  readonly #key: string | undefined;
  readonly #listeners = new Set<() => void>();
  readonly #chunks = new StreamChunks();
  readonly #waits = new TaskWaits(() => this.#publish());
  #source: TaskSource;
  #task: SourceTask | undefined;
  #fields: Omit<TaskSnapshot, 'streams' | 'waits'>;
  #snapshot: TaskSnapshot;
  #lastId: string | undefined;
  #reading: AbortController | undefined;
  #backlogTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(source: TaskSource) {
    this.#source = source;
    this.#key = toTaskKey(source);
    this.initial = this.#key === undefined ? IDLE : { ...IDLE, connection: 'connecting' };
    this.#fields = this.initial;
    this.#snapshot = this.initial;
  }

  readonly getSnapshot = (): TaskSnapshot => this.#snapshot;

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    this.#start();
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      this.#reading?.abort();
      this.#reading = undefined;
    };
  };

  /** Takes the latest functions and token for the same task. A new token ends a refusal. */
  update(source: TaskSource): void {
    const hasNewToken = 'token' in source && 'token' in this.#source && source.token !== this.#source.token;
    this.#source = source;
    if (!hasNewToken || this.#fields.state !== 'unavailable' || this.#fields.error?.code !== 'refused') return;
    this.#task = undefined;
    this.#change({ state: undefined, error: undefined, connection: 'connecting' });
    this.#publish();
    this.#start();
  }

  /** @param seen the waits that the user saw, so that a late click cannot answer a later one */
  async sendSignal({ name, payload, wait }: SignalRequest, seen: readonly OpenWait[]): Promise<boolean> {
    const task = this.#open();
    if (wait === null) return task.sendSignal(name, payload, { id: createSignalId() }).then(() => true);
    const [found, other] = seen.filter((open) =>
      wait === undefined ? open.signals.includes(name) : open.name === wait,
    );
    if (other !== undefined) {
      throw invalidArgument(
        `Several waits accept the signal "${name}". Name one, as in sendSignal(name, payload, { wait: wait.name }).`,
      );
    }
    return found !== undefined && this.#waits.answer(found, () => task.sendSignal(name, payload, { wait: found }));
  }

  readonly cancel = async (): Promise<void> => {
    await this.#open().cancel();
  };

  #open(): SourceTask {
    if (this.#key === undefined) throw invalidArgument('There is no task yet: pass a token or a URL.');
    this.#task ??= openSource(() => this.#source);
    return this.#task;
  }

  #start(): void {
    const { connection } = this.#fields;
    if (this.#reading !== undefined || this.#listeners.size === 0 || connection === 'idle' || connection === 'closed')
      return;
    this.#reading = new AbortController();
    void this.#read(this.#reading.signal);
  }

  async #read(signal: AbortSignal): Promise<void> {
    let isBehind = true;
    const onConnection = (connection: 'open' | 'reconnecting') => {
      if (signal.aborted || connection === this.#fields.connection) return;
      this.#change({ connection });
      if (connection === 'reconnecting' || !isBehind) this.#publish();
    };
    try {
      for await (const events of this.#open().follow({ after: this.#lastId, signal, onConnection })) {
        if (signal.aborted) return;
        for (const event of events) this.#apply(event);
        // The state follows the backlog.
        isBehind &&= !events.some(({ type }) => type === 'state' || type === 'finished');
        if (isBehind) this.#backlogTimer ??= setTimeout(() => this.#publish(), BACKLOG_MS_MAX);
        else this.#publish();
      }
    } catch (error) {
      if (signal.aborted) return;
      this.#reading = undefined;
      this.#close({ state: 'unavailable', error: { code: codeOf(error) ?? 'refused', message: messageOf(error) } });
      this.#publish();
    }
  }

  #apply(event: FollowedEvent): void {
    this.#lastId = event.id;
    if (event.type === 'chunk') this.#chunks.add(event);
    else if (event.type === 'reset') this.#chunks.reset(event);
    else if (event.type === 'published') this.#change({ published: event.value ?? undefined });
    else if (event.type === 'waits') this.#waits.update(event.waits);
    else if (event.type === 'state') this.#change({ state: event.state });
    else if (event.type === 'finished') this.#close({ state: event.outcome, result: event.result, error: event.error });
  }

  #close(fields: Partial<TaskSnapshot>): void {
    this.#waits.update([]);
    this.#change({ ...fields, connection: 'closed' });
  }

  #change(fields: Partial<TaskSnapshot>): void {
    this.#fields = { ...this.#fields, ...fields };
  }

  #publish(): void {
    clearTimeout(this.#backlogTimer);
    this.#backlogTimer = undefined;
    this.#snapshot = { ...this.#fields, streams: this.#chunks.values, waits: this.#waits.shown };
    for (const listener of this.#listeners) listener();
  }
}

/** `crypto.randomUUID()` is missing on a page without TLS. */
function createSignalId(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join('-');
}
