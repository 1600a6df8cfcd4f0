import { deferred } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { hasSerialKey, isSerialKey, type NewTask } from '@reeve/tasks';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { attemptEndedError } from '../results/task-result.ts';
import type { PreparedTask } from './prepared-task.ts';

/** One try of an operation of `ReconnectingClient`. */
interface Try {
  readonly client: Coordination;
  readonly call: Call;
}

type Send<T> = (client: Coordination, request: RequestOptions) => Promise<T>;

/** The unsettled submits of one serial key, numbered in the order of their calls. */
interface Line {
  readonly key: string;
  readonly turns: Map<number, Turn>;
  /** The number of the first submit. */
  first: number;
  /** The number of the first submit whose write is neither in flight nor acknowledged. */
  next: number;
  /** The number that the next new submit gets. */
  end: number;
  /** Whether the last write has failed. Until one succeeds, only the first submit writes. */
  isFailing: boolean;
}

/**
 * Orders the writes of a connection's submits that share a serial key by the time of their call. The primary starts such
 * tasks in commit order, and each submit retries with its own backoff, so a later one could otherwise commit first.
 *
 * Single tasks stay pipelined: a client sends its writes in order, and when it loses one, it fails all that follow.
 */
export class SerialOrder {
  readonly #connection: ReconnectingClient;
  readonly #lines = new Map<string, Line>();

  constructor(connection: ReconnectingClient) {
    this.#connection = connection;
  }

  /** @param submit must write through its turn. It gets none if the tasks have no serial key. */
  run<T>(tasks: readonly PreparedTask[], submit: (turn?: Turn) => Promise<T>): Promise<T> {
    if (!tasks.some(({ spec }) => hasSerialKey(spec))) return submit();
    const keys = new Set(tasks.flatMap(({ spec }) => spec.keys?.filter(isSerialKey) ?? []));
    const lines = [...keys].map((key) => this.#openLine(key));
    const turn = new Turn(this.#connection, lines, tasks);
    return submit(turn).finally(() => {
      turn.end();
      for (const { key, turns } of lines) if (turns.size === 0) this.#lines.delete(key);
    });
  }

  #openLine(key: string): Line {
    const line = this.#lines.get(key) ?? { key, turns: new Map(), first: 0, next: 0, end: 0, isFailing: false };
    this.#lines.set(key, line);
    return line;
  }
}

/** The place of one submit in the lines of its serial keys. */
export class Turn {
  readonly #connection: ReconnectingClient;
  readonly #places: readonly { readonly line: Line; readonly at: number }[];
  /** A batch or a submit with a signal takes several requests, so it overlaps with no other submit. */
  readonly #isPipelined: boolean;
  #abandoned: AbortSignal | undefined;
  #isSent = false;
  #wake: (() => void) | undefined;

  constructor(connection: ReconnectingClient, lines: readonly Line[], tasks: readonly PreparedTask[]) {
    this.#connection = connection;
    this.#isPipelined = tasks.length === 1 && tasks[0]?.sent === undefined;
    this.#abandoned = tasks[0]?.abandoned;
    this.#places = lines.map((line) => ({ line, at: line.end++ }));
    for (const { line, at } of this.#places) line.turns.set(at, this);
  }

  /**
   * Calls `send` once it cannot overtake an earlier submit. The wait counts towards the deadline of the call.
   *
   * @param send for a single task, must queue its request synchronously
   */
  async write<T>({ client, call }: Try, send: Send<T>): Promise<T> {
    this.#markUnsent();
    while (!this.#mayWrite()) {
      const woken = deferred();
      this.#wake = woken.resolve;
      await call.until(woken.promise);
      call.check(
        this.#connection.outage ?? { what: 'its last try was waiting for an earlier submit with the same serial key' },
      );
    }
    if (this.#abandoned?.aborted) throw attemptEndedError();
    this.#abandoned = undefined;
    try {
      // The session may have been replaced during the wait.
      const writing = send(this.#connection.connected ?? client, call.request);
      this.#isSent = this.#isPipelined;
      this.#advance();
      const result = await writing;
      for (const { line } of this.#places) line.isFailing = false;
      this.#advance();
      return result;
    } catch (error) {
      for (const { line } of this.#places) line.isFailing = true;
      this.#markUnsent();
      throw error;
    }
  }

  /** Leaves the lines, whatever the outcome of the submit. */
  end(): void {
    for (const { line, at } of this.#places) line.turns.delete(at);
    this.#advance();
  }

  #mayWrite(): boolean {
    // A client is disconnected before the writes that it has lost are marked as unsent.
    const mayFollow = this.#isPipelined && this.#connection.connected !== undefined;
    return this.#places.every(
      ({ line, at }) => at === line.first || (mayFollow && at === line.next && !line.isFailing),
    );
  }

  #markUnsent(): void {
    this.#isSent = false;
    for (const { line, at } of this.#places) line.next = Math.min(line.next, at);
  }

  /** Wakes the submit that is next in each line. */
  #advance(): void {
    for (const { line } of this.#places) {
      while (line.first < line.end && !line.turns.has(line.first)) line.first += 1;
      for (; line.next < line.end; line.next += 1) {
        const turn = line.turns.get(line.next);
        if (turn === undefined || turn.#isSent) continue;
        turn.#wake?.();
        break;
      }
    }
  }
}

/**
 * Numbers the serial tasks, and splits the list into groups that must be written one after another. Within a group, tasks
 * with and without a unique key are written in separate transactions, and commit order decides which serial task runs
 * first. So a group has only one of the two kinds for each serial key.
 */
export function groupInOrder<Task extends NewTask>(tasks: readonly Task[]): readonly (readonly Task[])[] {
  const groups: Task[][] = [[]];
  const isUniqueByKey = new Map<string, boolean>();
  for (const [position, task] of tasks.entries()) {
    const keys = task.spec.keys?.filter(isSerialKey) ?? [];
    const isUnique = task.spec.unique !== undefined;
    if (keys.some((key) => isUniqueByKey.get(key) === !isUnique)) {
      groups.push([]);
      isUniqueByKey.clear();
    }
    for (const key of keys) isUniqueByKey.set(key, isUnique);
    groups.at(-1)?.push(keys.length > 0 ? { ...task, spec: { position, ...task.spec } } : task);
  }
  return groups;
}
