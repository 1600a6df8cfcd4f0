/** A call follows another one by the numbers of the outcomes in a durable function, and by `dependsOn` in a workflow. */
import type { Call } from './call.ts';

/** Infinite if none of the calls has a numbered outcome. */
export function findFirstOutcome(calls: Iterable<Call>): number {
  let first = Number.POSITIVE_INFINITY;
  for (const { order = first } of calls) first = Math.min(first, order);
  return first;
}

/** The number of the last outcome that one of the calls follows. */
export function findLastFollowed(calls: readonly Call[]): number {
  return calls.reduce((last, { after = 0 }) => Math.max(last, after), 0);
}

/** The calls of `log` that follow one of `earlier`. */
export function listFollowers(log: readonly Call[], earlier: readonly Call[]): ReadonlySet<Call> {
  const first = findFirstOutcome(earlier);
  const dependents = new Map<string, string[]>();
  for (const { name, dependsOn = [] } of log)
    for (const other of dependsOn) dependents.getOrInsert(other, []).push(name);
  const reached = reach(earlier, dependents);
  return new Set(log.filter(({ name, after = -1 }) => after >= first || reached.has(name)));
}

/** The calls of `log` that one of `later` follows. */
export function listFollowed(log: readonly Call[], later: readonly Call[]): ReadonlySet<Call> {
  const last = findLastFollowed(later);
  const reached = reach(later, new Map(log.map(({ name, dependsOn = [] }) => [name, dependsOn])));
  return new Set(log.filter(({ name, order = Number.POSITIVE_INFINITY }) => order <= last || reached.has(name)));
}

function reach(starts: readonly Call[], edges: ReadonlyMap<string, readonly string[]>): ReadonlySet<string> {
  const reached = new Set(starts.flatMap(({ name }) => edges.get(name) ?? []));
  for (const name of reached) for (const next of edges.get(name) ?? []) reached.add(next);
  return reached;
}
