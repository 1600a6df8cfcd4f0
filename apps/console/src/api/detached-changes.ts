import { setMaxListeners } from 'node:events';
import type { Deferred } from '@reeve/base';
import { deferred } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { Caller } from '../auth/caller.ts';
import { ApiError } from './api-error.ts';
import type { IdempotencyStore } from './idempotency/idempotency-store.ts';

/** The parts of a request that its detached change uses. */
interface ChangeRequest {
  readonly caller: Caller;
  readonly body: unknown;
  readonly idempotencyKey: string | undefined;
  readonly authenticate: () => Promise<unknown>;
}

/** Makes the change, which ends early when the signal fires. */
type Start = (signal: AbortSignal) => Promise<unknown>;

/** Per console. */
const RUNS_MAX = 32;
/** How soon a change notices a stop at another console, or the end of its credentials. */
const CHECK_MS = 1_000;

interface Run {
  readonly key: string;
  /** Identifies the request, so that a repeat follows this run. */
  readonly request: string;
  readonly stopping: AbortController;
  /** Resolves when the change has ended. */
  readonly ended: Deferred<void>;
  /** Resolves with the next line or the end. */
  changed: Deferred<void>;
  line?: object;
  isOver?: true;
  error?: unknown;
}

/** Runs the changes that outlast their request. Each ends when it is done or stopped, with its credentials, or with this console. */
export class DetachedChanges {
  readonly #idempotency: IdempotencyStore;
  readonly #runs = new Map<string, Run>();

  constructor(idempotency: IdempotencyStore) {
    this.#idempotency = idempotency;
  }

  /**
   * Starts a change that responds with lines, or follows it if it is running. Returns its latest line whenever that changes.
   *
   * @throws ApiError `too_many_requests`, `invalid_argument`, or the error of a change that fails before its first line
   */
  async run(name: string, context: ChangeRequest, start: Start): Promise<AsyncIterable<object>> {
    const key = toStopKey(context.caller, name);
    const request = JSON.stringify([context.idempotencyKey, context.body]);
    const run = this.#runs.get(key) ?? this.#start({ key, request }, context, start);
    if (run.request !== request) {
      const message = 'A change with this name is still running, with other options. Stop it, or wait for its end.';
      throw new ApiError({ code: 'invalid_argument' }, message);
    }
    if (run.line === undefined) await run.changed.promise;
    if (run.line === undefined && run.error !== undefined) throw run.error;
    return follow(run);
  }

  /** Stops the caller's change with this name, whichever console runs it, and even if it has not arrived yet. */
  async stop(caller: Caller, name: string): Promise<void> {
    const key = toStopKey(caller, name);
    const own = [this.#runs.get(key) ?? []].flat();
    await this.#end(own);
    await this.#idempotency.claim(key, '', Date.now()).catch((error: unknown) => {
      if (own.length === 0) throw error;
    });
  }

  stopAll(): Promise<void> {
    return this.#end([...this.#runs.values()]);
  }

  async #end(runs: readonly Run[]): Promise<void> {
    for (const { stopping } of runs) stopping.abort();
    await Promise.all(runs.map(({ ended }) => ended.promise));
  }

  #start(names: Pick<Run, 'key' | 'request'>, context: ChangeRequest, start: Start): Run {
    if (this.#runs.size >= RUNS_MAX)
      throw new ApiError(
        { code: 'too_many_requests', retryAfter: 5 },
        `This console already runs ${RUNS_MAX} detached changes.`,
      );
    const run: Run = { ...names, stopping: new AbortController(), ended: deferred(), changed: deferred() };
    this.#runs.set(run.key, run);
    void this.#apply(run, context, start);
    return run;
  }

  async #apply(run: Run, context: ChangeRequest, start: Start): Promise<void> {
    const { signal } = run.stopping;
    // A bulk change adds a listener for each task in flight.
    setMaxListeners(0, signal);
    const check = async () => {
      await context.authenticate();
      if (await this.#idempotency.has(run.key, Date.now())) throw new ApiError({ code: 'change_stopped' }, STOPPED);
    };
    const timer = setInterval(() => {
      // An outage of the coordinators is no reason to stop.
      check().catch((error: unknown) => error instanceof ApiError && run.stopping.abort());
    }, CHECK_MS);
    try {
      await check();
      for await (const line of (await start(signal)) as AsyncIterable<object>) {
        run.line = line;
        run.changed.resolve();
        run.changed = deferred();
      }
      signal.throwIfAborted();
    } catch (error) {
      run.error = signal.aborted ? new ApiError({ code: 'change_stopped' }, STOPPED) : error;
    }
    clearInterval(timer);
    this.#runs.delete(run.key);
    run.isOver = true;
    run.changed.resolve();
    run.ended.resolve();
  }
}

const STOPPED = 'The change was stopped before its end.';

function toStopKey({ id }: Caller, name: string): string {
  return `stop ${JSON.stringify([id, name])}`;
}

async function* follow(run: Run): AsyncGenerator<object> {
  for (let sent: object | undefined; run.line !== sent || !run.isOver;) {
    if (run.line === sent) await run.changed.promise;
    else {
      sent = run.line;
      yield sent as object;
    }
  }
  if (run.error !== undefined) throw run.error;
}
