/* Holds a rollout back until `reeve check-release` has passed on one of the fleet's hosts. */
import { type FleetRecord, type FleetState, latestRevision, type ReleaseCheck } from './fleet.ts';
import type { FleetView, Hosts } from './fleet-view.ts';
import { fits } from './placement.ts';
import { hasLatestKind, listLatestRun } from './worker-kind.ts';

const HEADLINES = {
  findings: 'check-release found tasks that this release would break',
  incomplete: 'check-release could not check some tasks',
  error: 'check-release could not run',
} as const;

export interface CheckGate {
  readonly state: FleetState;
  /** Whether the rollout may proceed. If not, the state has the failure or the problem, if there is one. */
  readonly isOpen: boolean;
}

/** Whether the latest revision has yet to pass a check. */
export function awaitsCheck(record: FleetRecord, { check, good }: FleetState): boolean {
  if (!latestRevision(record).spec.roll.checkRelease || hasLatestKind(record, good)) return false;
  const passed = check?.outcome === 'passed' ? check.revision : undefined;
  return !listLatestRun(record).some((one) => one.revision === passed || one.isRollback || one.skipsCheck);
}

export function planReleaseCheck(view: FleetView, hosts: Hosts): CheckGate {
  const { record, state } = view;
  const { check: before, failed: _, problem: __, ...rest } = state;
  const { revision } = latestRevision(record);
  if (!awaitsCheck(record, state)) {
    // Findings explain a rollback, so they stay until the next rollout.
    const isCurrent =
      before?.outcome === 'passed' || (before?.outcome !== 'running' && hasLatestKind(record, state.good));
    const { check: ___, ...unchecked } = state;
    return { state: isCurrent ? state : unchecked, isOpen: true };
  }
  const check = advance(view, hosts);
  if (check === undefined) {
    const problem = 'check-release needs an undrained host of this fleet';
    return { state: { ...rest, problem }, isOpen: false };
  }
  const reason = describeRefusal(check);
  if (reason === undefined) return { state: { ...rest, check }, isOpen: check.outcome === 'passed' };
  const problem = `revision ${revision} failed: ${reason}`;
  return { state: { ...rest, check, failed: { revision, reason }, problem }, isOpen: false };
}

/** Explains why a check stops its rollout. Returns undefined if it has passed or is running. */
export function describeRefusal({ outcome, lines = [] }: ReleaseCheck): string | undefined {
  if (outcome === 'running' || outcome === 'passed') return undefined;
  const advice = 'To deploy the release anyway, run "reeve fleet apply" with --skip-check.';
  return [HEADLINES[outcome], ...lines, advice].join('\n');
}

/** Returns the check of the latest revision, on another host if its host is gone. Undefined if no host can run it. */
function advance({ name, record, state }: FleetView, { agents, capacities }: Hosts): ReleaseCheck | undefined {
  const { revision, spec } = latestRevision(record);
  const own = state.check?.revision === revision ? state.check : undefined;
  if (own !== undefined && own.outcome !== 'running') return own;
  const agent = own && agents.get(own.host);
  if (own !== undefined && agent !== undefined) {
    const result = agent.checks?.find((one) => one.fleet === name && one.revision === revision);
    return result === undefined ? own : { ...own, outcome: result.outcome, lines: result.lines };
  }
  const [place] = capacities.filter((capacity) => fits(spec, capacity.agent)).toSorted((a, b) => a.workers - b.workers);
  return place && { revision, host: place.agent.host, outcome: 'running' };
}
