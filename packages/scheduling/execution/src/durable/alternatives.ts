import { findPlace, findRoute, type Route, type Trace } from './code-lookup/index.ts';
import { toNamePattern } from './past-call.ts';

/** A call of the handler. Its times are ticks of `CallHistory`. */
export interface TracedCall {
  readonly trace: Trace | undefined;
  readonly startedAt: number;
  readonly step?: string | undefined;
  readonly child?: string | undefined;
  /** For a wait: the submit of its child, whose stack may show more of the handler. */
  readonly submit?: TracedCall;
  /** The last call whose failure the handler had received by then. */
  readonly lastFailure?: TracedCall | undefined;
}

export interface ReceivedFailure {
  /** The step, submit or wait that has failed. */
  readonly origin: TracedCall;
  readonly receivedAt: number;
}

/** The calls that the same decisions lead to. */
interface Group {
  readonly route: Route;
  readonly isInCatch: boolean;
  readonly starts: number[];
  /** The starts of those that may be in place. */
  readonly effects: number[];
}

const NO_ROUTE: Route = { branches: [] };
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Tells whether later work may be the alternative to a failed call: whether the handler could skip it if that call succeeded.
 * That holds if it stands in a branch which the failed call was not in already.
 */
export class Alternatives {
  readonly #groups: readonly Group[];
  /** When each further turn of a batch began, by its loop. */
  readonly #turns: ReadonlyMap<string | undefined, readonly number[]>;
  /** The starts of the calls that were the first to follow a failure. */
  readonly #reactions: readonly number[];

  /** @param work those of `calls` that may be in place */
  constructor({ calls, work }: { readonly calls: readonly TracedCall[]; readonly work: readonly TracedCall[] }) {
    const ordered = calls.toSorted((a, b) => a.startedAt - b.startedAt);
    const named = ordered.filter(({ step, child }) => (step ?? child) !== undefined);
    this.#groups = toGroups(named, new Set(work));
    this.#turns = findTurns(ordered);
    this.#reactions = named.flatMap((call, at) =>
      call.lastFailure === named[at - 1]?.lastFailure ? [] : call.startedAt,
    );
  }

  existFor({ origin, receivedAt }: ReceivedFailure): boolean {
    const { branches, search, batch } = toRoute(origin);
    const entered = new Set([...branches, ...toRoute(origin.submit ?? origin).branches]);
    const findDecision = (route: Route) =>
      route.branches.findIndex((one) => one === search || !(entered.has(one) || route.fixed?.includes(one)));
    const skippable = this.#groups.filter(({ route, isInCatch }) => isInCatch || findDecision(route) !== -1);
    // A `catch` block belongs to a later failure, unless the handler had entered a branch before that one.
    const nextFailureAt = findNext(this.#reactions, findNext(this.#reactions, receivedAt));
    const hasReacted = skippable.some(({ starts }) => findNext(starts, receivedAt) < nextFailureAt);
    // The later turns of a batch belong to other items.
    const nextTurnAt = findNext(this.#turns.get(batch?.loop) ?? [], receivedAt);
    return skippable.some(({ route, isInCatch, effects }) => {
      // A decision outside the loop has started another batch.
      const isInBatch = batch !== undefined && route.branches.slice(0, findDecision(route) + 1).includes(batch.loop);
      return (hasReacted || !isInCatch) && findNext(effects, receivedAt) < (isInBatch ? nextTurnAt : NEVER);
    });
  }
}

function toGroups(calls: readonly TracedCall[], work: ReadonlySet<TracedCall>): readonly Group[] {
  const groups = new Map<string, Group>();
  for (const call of calls) {
    const route = toRoute(call);
    if (call.trace === undefined || route.isUnwinding) continue;
    const isInCatch = findPlace(call.trace) === 'catch';
    const key = `${isInCatch} ${route.branches}`;
    const group = groups.get(key) ?? { route, isInCatch, starts: [], effects: [] };
    groups.set(key, group);
    group.starts.push(call.startedAt);
    if (work.has(call)) group.effects.push(call.startedAt);
  }
  return [...groups.values()];
}

/** A turn begins when a loop repeats a call of the turn before. */
function findTurns(calls: readonly TracedCall[]): ReadonlyMap<string, readonly number[]> {
  const loops = new Map<string, { readonly starts: number[]; readonly sites: Set<string> }>();
  for (const call of calls) {
    const { batch } = toRoute(call);
    if (batch === undefined) continue;
    const loop = loops.get(batch.loop) ?? { starts: [], sites: new Set() };
    loops.set(batch.loop, loop);
    if (loop.sites.has(batch.call)) {
      loop.starts.push(call.startedAt);
      loop.sites.clear();
    }
    loop.sites.add(batch.call);
  }
  return new Map([...loops].map(([loop, { starts }]) => [loop, starts]));
}

function findNext(times: readonly number[], since: number): number {
  return times.find((at) => at > since) ?? NEVER;
}

/** If a queue hides who has asked for a call, only calls with similar names are taken to share their decisions. */
function toRoute({ trace, step, child }: TracedCall): Route {
  const route = trace === undefined ? NO_ROUTE : findRoute(trace);
  return route.isHidden ? { ...route, branches: [...route.branches, toNamePattern(String(step ?? child))] } : route;
}
