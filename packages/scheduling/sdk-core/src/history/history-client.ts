import { chunk } from '@reeve/base';
import { type ArchivedRun, type HistoryCalls, readsValues } from '@reeve/task-index';
import { existAll, type HistoryState, HistoryStore } from '@reeve/task-store';
import {
  type Layout,
  NAMESPACE_DEFAULT,
  namespaceAt,
  type SensitiveHandlers,
  type TaskErasure,
  type TaskId,
  withInput,
} from '@reeve/tasks';
import type { Call, CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';
import { QuerySlots } from './query-slots.ts';
import { sendHistoryCall } from './send-history-call.ts';

/** The specs and statuses of this many runs have at most 8 MiB, like a page of a list. */
const IDS_PER_GET = 16;
/** An erasure is checked this often and this many times. After that it completes in the background. */
const ERASURE_POLL_MS = 40;
const ERASURE_POLLS_MAX = 250;
const ADVICE = 'Check it with "reeve history status". If this cluster has no history, run "reeve history disable".';

const NOT_ERASED = {
  code: 'history_unavailable',
  advice:
    'Repeat the deletion once "reeve history status" reports a running archiver. If its database is gone for good, run "reeve history disable --forget".',
} as const;

interface HistoryCallOptions extends CallOptions {
  /** A recent state, which saves the read from the coordinator. */
  readonly known?: HistoryState | undefined;
}

/** Queries the history of one namespace. Without history, a query costs one read from the coordinator. */
export class HistoryClient {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #slots = new QuerySlots();
  /** The address that responded last. It is tried first. */
  #preferred: string | undefined;
  #readSensitive: (() => Promise<SensitiveHandlers>) | undefined;
  #onHiddenReason: ((reason: string) => void) | undefined;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /** From now on, no search by text or cause matches a sensitive value. */
  maskSearches(readSensitive: () => Promise<SensitiveHandlers>): void {
    this.#readSensitive = readSensitive;
  }

  /** From now on, a process's address and failure go to `listener`, instead of into errors and partial results. */
  hideReasons(listener: (reason: string) => void): void {
    this.#onHiddenReason = listener;
  }

  /** Returns undefined if the namespace has no history. @throws ReeveError `history_unavailable` */
  async call<Name extends keyof HistoryCalls>(
    name: Name,
    body: HistoryCalls[Name]['request'],
    options?: HistoryCallOptions,
  ): Promise<HistoryCalls[Name]['response'] | undefined> {
    const { filter } = body as HistoryCalls['list']['request'];
    if (this.#readSensitive === undefined || !readsValues(filter ?? {})) return this.#send(name, body, options);
    const { declarations } = await this.#readSensitive();
    return this.#send(name, { ...body, sensitive: declarations }, options);
  }

  async #send<Name extends keyof HistoryCalls>(
    name: Name,
    body: HistoryCalls[Name]['request'],
    { known, ...options }: HistoryCallOptions = {},
  ): Promise<HistoryCalls[Name]['response'] | undefined> {
    const state = known ?? (await this.#read(options));
    if (state === undefined) return undefined;
    const namespace = namespaceAt(this.#layout.root)?.namespace ?? NAMESPACE_DEFAULT;
    const addresses = state.servers.map(({ address }) => address);
    addresses.sort((a, b) => Number(b === this.#preferred) - Number(a === this.#preferred));
    let reason = 'no history process is connected to the coordinators; it may be stopped, frozen or cut off';
    const call = this.#connection.call(options);
    try {
      for (const address of addresses) {
        const url = `${address}/v1/namespaces/${namespace}/${name}`;
        const request = { url, token: state.token ?? '', body, tls: this.#connection.tls, signal: options.signal };
        const reply = await call.until(this.#slots.run(() => sendHistoryCall(request, call)));
        call.check();
        if (reply !== undefined && 'value' in reply) {
          this.#preferred = address;
          return reply.value as HistoryCalls[Name]['response'];
        }
        // A revocation replaces the token.
        const fresh = reply?.isUnauthorized ? await this.#read(options) : state;
        if (fresh?.token !== state.token) return await this.#send(name, body, { ...options, known: fresh });
        reason = `${address}: ${reply?.failure ?? 'too many queries are waiting'}`;
      }
    } finally {
      call.dispose();
    }
    const facts = { code: 'history_unavailable', advice: ADVICE } as const;
    const error = new ReeveError(facts, `Task history is unavailable: ${reason}.`);
    if (this.#onHiddenReason === undefined || addresses.length === 0) throw error;
    this.#onHiddenReason(reason);
    throw new ReeveError(facts, 'Task history is unavailable. The log of the console has the reason.', {
      cause: error,
    });
  }

  /** Returns the latest archived run of each task that has one. @throws ReeveError `history_unavailable` */
  async get(taskIds: readonly TaskId[], options?: HistoryCallOptions): Promise<ReadonlyMap<TaskId, ArchivedRun>> {
    const runs = new Map<TaskId, ArchivedRun>();
    for await (const run of this.#scan(taskIds, options)) runs.set(run.taskId, run);
    return runs;
  }

  /** Like `get`, without payloads and results, for a caller that inspects many tasks. */
  async getOutlines(
    taskIds: readonly TaskId[],
    options?: HistoryCallOptions,
  ): Promise<ReadonlyMap<TaskId, ArchivedRun>> {
    const runs = new Map<TaskId, ArchivedRun>();
    for await (const run of this.#scan(taskIds, options)) {
      const spec = { ...run.spec, work: withInput(run.spec.work, null) };
      runs.set(run.taskId, { ...run, spec, status: { ...run.status, result: undefined } });
    }
    return runs;
  }

  async *#scan(taskIds: readonly TaskId[], options?: HistoryCallOptions): AsyncGenerator<ArchivedRun> {
    for (const some of chunk(taskIds, IDS_PER_GET)) {
      const found = await this.call('get', { taskIds: some }, options);
      if (found === undefined) return;
      yield* found.runs;
    }
  }

  /** Queries ignore a disabled archive, but a deletion must not. @throws ReeveError `history_unavailable` */
  async requireNotDisabled(options?: CallOptions): Promise<void> {
    const isDisabled = await this.#connection.run(
      (client, request) => new HistoryStore(client, this.#layout.root).isDisabled(request),
      options,
    );
    if (!isDisabled) return;
    const advice = 'Start it again. If its database is gone for good, run "reeve history disable --forget".';
    throw new ReeveError({ code: 'history_unavailable', advice }, 'Task history is disabled.');
  }

  /** Returns the runs whose tasks are not in the tree, where a task may be running again. */
  async dropLive(runs: readonly ArchivedRun[], options?: CallOptions): Promise<readonly ArchivedRun[]> {
    if (runs.length === 0) return runs;
    const paths = runs.map(({ taskId }) => this.#layout.task(taskId));
    const exists = await this.#connection.run((client, request) => existAll(client, paths, request), options);
    return runs.filter((_, at) => exists[at] !== true);
  }

  /**
   * Erases tasks that were deleted from the tree. `pending`: history erases them as soon as it can. With `isBehind`, an earlier
   * erasure is pending, so it does not wait.
   * @throws ReeveError `history_unavailable`
   */
  async erase(
    taskIds: readonly TaskId[],
    { finishedUntil, isBehind, ...options }: EraseOptions = {},
  ): Promise<'erased' | 'pending' | 'no_history'> {
    const result = await this.#connection.run(
      (client, request) =>
        new HistoryStore(client, this.#layout.root).requestErasure({ taskIds, finishedUntil }, request),
      options,
    );
    if (result.kind === 'no_history') return 'no_history';
    if (result.kind !== 'requested') throw erasuresFullError();
    const state = await this.#read(options);
    if (isBehind || state === undefined || state.servers.length === 0 || state.problem !== undefined) return 'pending';
    const isDone = async (call: Call) =>
      !(await this.#connection.repeat(call, (client) => existAll(client, result.paths, call.request))).includes(true);
    return this.#connection.run(async (_client, _request, call) => {
      for (let polls = 0; polls < ERASURE_POLLS_MAX; polls += 1) {
        await call.pause(ERASURE_POLL_MS);
        if (await isDone(call)) return 'erased';
      }
      return 'pending';
    }, options);
  }

  #read(options?: CallOptions): Promise<HistoryState | undefined> {
    return this.#connection.run(
      (client, request) => new HistoryStore(client, this.#layout.root).read(request),
      options,
    );
  }
}

interface EraseOptions extends CallOptions, Pick<TaskErasure, 'finishedUntil'> {
  readonly isBehind?: boolean;
}

/** A deletion has failed while the archive may still hold its tasks. @param incomplete why it could not select them */
export function notErasedError(incomplete?: Incomplete): ReeveError {
  const reason = incomplete?.message ?? 'History erases them as soon as it can.';
  return new ReeveError(NOT_ERASED, `The deletion has not reached the archive. ${reason}`);
}

export function erasuresFullError(): ReeveError {
  const message = 'Archived tasks were not erased, because too many erasures are waiting for task history.';
  return new ReeveError(NOT_ERASED, message);
}

/** Marks a result that may lack archived tasks. */
export interface Incomplete {
  readonly code: 'history_unavailable';
  readonly message: string;
}

/** Turns an outage of history into the mark of a partial result. Rethrows other errors. */
export function toIncomplete(error: unknown): { readonly incomplete: Incomplete } {
  if (!(error instanceof ReeveError) || error.code !== 'history_unavailable') throw error;
  return { incomplete: { code: error.code, message: `Archived tasks are missing. ${error.message}` } };
}
