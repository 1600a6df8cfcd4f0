import { type Guard, type OpenRecord, SPARES_MAX } from '@reeve/tasks';
import type { Commit, Moment, Violation } from '../../history.ts';
import type { Task } from '../task.ts';

/** A service that is down for a while, and the calls to it. All tasks of the run are under its circuit breaker. */
export interface Outage {
  readonly downMs: number;
  readonly upMs: number;
  readonly backoffMs: number;
  readonly calls: { readonly taskId: string; readonly end: Moment; readonly hasSucceeded: boolean }[];
  readonly healthy: string[];
  poison?: string | undefined;
}

interface BreakerEvidence {
  readonly tasks: ReadonlyMap<string, Task>;
  readonly commits: readonly Commit[];
  readonly hasFaults: boolean;
}

/** The tasks of a bundle are one probe. */
interface Probe {
  readonly path: string;
  readonly commit: Commit;
  readonly bundleId: string | undefined;
  /** The paths of its assignments or its permit that have not ended. */
  readonly running: Set<string>;
}

const RECORD = /^\/reeve\/throttles\/breakers\/./;
const START = /^\/reeve\/(assignments|permits)\/[^/]+\/./;

export function* checkBreaker(outage: Outage, { tasks, commits, hasFaults }: BreakerEvidence): Generator<Violation> {
  for (const taskId of outage.healthy) {
    const status = tasks.get(taskId)?.runs.at(-1)?.status;
    if (status?.outcome === 'failed') yield { rule: 'breaker-retry', taskId, message: 'failed because of an outage' };
  }
  yield* checkHold(outage, commits);
  if (hasFaults) return;
  const { poison, calls, upMs } = outage;
  const failed = calls.filter(({ end }) => end.atMs >= outage.downMs && end.atMs < upMs);
  if (
    new Set(failed.map(({ taskId }) => taskId)).size > 3 &&
    !commits.some(({ changes }) => changes.some(({ path }) => RECORD.test(path)))
  )
    yield { rule: 'breaker-hold', message: `the breaker stayed closed through ${failed.length} failures` };
  if (poison === undefined) return;
  const own = calls.filter(({ taskId }) => taskId === poison);
  if (own.length > SPARES_MAX + 1) yield { rule: 'breaker-poison', taskId: poison, message: `ran ${own.length} times` };
  const recovery = calls.find(({ end, hasSucceeded }) => hasSucceeded && end.atMs >= upMs)?.end.atMs ?? upMs;
  const probes = own.filter(({ end }) => end.atMs >= upMs && end.atMs < recovery).length;
  // The success that ends the wait may take long enough for a second turn.
  if (probes > 2 && commits.some(({ atMs, changes }) => atMs < upMs && changes.some(({ path }) => RECORD.test(path))))
    yield { rule: 'breaker-poison', taskId: poison, message: `was the probe ${probes} times while others waited` };
}

/** While a breaker is open and no call has succeeded, attempts, bundles and steps start one at a time, with a backoff. */
function* checkHold({ calls, backoffMs }: Outage, commits: readonly Commit[]): Generator<Violation> {
  let open: { readonly since: number; readonly untilPosition: number } | undefined;
  let probe: Probe | undefined;
  for (const commit of commits) {
    // The end of a session deletes its permits without a change of their own.
    if (commit.closesSession && probe?.path.startsWith('/reeve/permits')) probe.running.clear();
    for (const { op, path, data } of commit.changes) {
      if (RECORD.test(path) && op === 'create') {
        const success = calls.find(({ end, hasSucceeded }) => hasSucceeded && end.position > commit.position);
        open = { since: (data as OpenRecord).since, untilPosition: success?.end.position ?? Infinity };
      }
      if (RECORD.test(path) && op === 'delete') [open, probe] = [undefined, undefined];
      const {
        guard,
        bundle,
        state = 'granted',
      } = (data ?? {}) as { guard?: Guard; bundle?: { id: string }; state?: string };
      if (op === 'delete' || state !== 'granted') probe?.running.delete(path);
      const isStart = START.test(path) && guard !== undefined && op !== 'delete' && state === 'granted';
      // The primary may have decided on it before the breaker opened.
      if (!isStart || open === undefined || commit.position > open.untilPosition || guard.at <= open.since) continue;
      if (bundle !== undefined && bundle.id === probe?.bundleId) {
        probe.running.add(path);
        continue;
      }
      if (probe !== undefined && probe.running.size > 0)
        yield { rule: 'breaker-hold', message: `${path} started beside ${probe.path}` };
      else if (probe?.commit.session === commit.session && commit.atMs - probe.commit.atMs < backoffMs - 1)
        yield { rule: 'breaker-hold', message: `${path} started ${commit.atMs - probe.commit.atMs} ms after a probe` };
      probe = { path, commit, bundleId: bundle?.id, running: new Set([path]) };
    }
  }
}
