import { findRoute, type Route, type Trace } from './code-lookup/index.ts';

/** A call of the handler. Its time is a tick of `CallHistory`. */
export interface TracedCall {
  readonly trace: Trace | undefined;
  readonly startedAt: number;
}

export interface ReceivedFailure {
  /** The step, submit or wait that has failed. */
  readonly origin: TracedCall;
  readonly receivedAt: number;
}

interface SharedRoute {
  readonly route: Route;
  readonly starts: number[];
}

const NO_ROUTE: Route = { branches: [] };

/**
 * Tells whether later work may be the alternative to a failed call: whether the handler could skip it if that call succeeded.
 * That holds if it stands in a branch which the failed call was not in already.
 */
export class Alternatives {
  readonly #work: readonly SharedRoute[];
  /** The starts of the calls that loops repeat, by `Route.batch.call`. */
  readonly #turns = new Map<string | undefined, number[]>();

  /** @param work those of `calls` that may be in place */
  constructor({ calls, work }: { readonly calls: readonly TracedCall[]; readonly work: readonly TracedCall[] }) {
    const groups = new Map<string, SharedRoute>();
    for (const call of work) {
      const route = toRoute(call);
      if (route.isUnwinding) continue;
      const key = route.branches.join();
      if (!groups.has(key)) groups.set(key, { route, starts: [] });
      groups.get(key)?.starts.push(call.startedAt);
    }
    this.#work = [...groups.values()];
    for (const call of calls) {
      const key = toRoute(call).batch?.call;
      if (key !== undefined && !this.#turns.has(key)) this.#turns.set(key, []);
      this.#turns.get(key)?.push(call.startedAt);
    }
  }

  /** Returns when the first alternative began. The later turns of a batch belong to other items, and do not count. */
  findFirst({ origin, receivedAt }: ReceivedFailure): number | undefined {
    const { branches, search, batch } = toRoute(origin);
    const entered = new Set(branches);
    const nextTurnAt = this.#turns.get(batch?.call)?.find((at) => at > receivedAt) ?? Number.POSITIVE_INFINITY;
    const firsts = this.#work.flatMap(({ route, starts }) => {
      const maySkip = (branch: string) => branch === search || !(entered.has(branch) || route.fixed?.includes(branch));
      if (!route.branches.some(maySkip)) return [];
      const first = starts.find((at) => at > receivedAt);
      const isInBatch = batch !== undefined && route.branches.includes(batch.loop);
      return first === undefined || (isInBatch && first >= nextTurnAt) ? [] : first;
    });
    return firsts.length === 0 ? undefined : Math.min(...firsts);
  }
}

function toRoute({ trace }: TracedCall): Route {
  return trace === undefined ? NO_ROUTE : findRoute(trace);
}
