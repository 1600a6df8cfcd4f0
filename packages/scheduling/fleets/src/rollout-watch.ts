/* Judges a revision by `failuresMax`, during its rollout and for `watchMs` afterwards. */
import { describeExcessFailures, describeMissingHandler, sumAttempts } from './attempt-counts.ts';
import { type FleetState, latestRevision, type RolloutWatch } from './fleet.ts';
import type { FleetView } from './fleet-view.ts';
import { hasLatestKind, listLatestRun } from './worker-kind.ts';

/** Sleeping tasks meet a new release only when they wake, which is mostly after its rollout. */
const WATCH_MS_DEFAULT = 3_600_000;
/** Bounds the size of the fleet's state. */
const DROPPED_MAX = 500;

export interface Judgement {
  /** A revision that fails after its rollout is no longer `good` in this state. */
  readonly state: FleetState;
  /** Why the latest revision has failed, if it has. */
  readonly excess?: string | undefined;
}

interface Criteria {
  readonly failuresMax: number;
  readonly dropped: readonly string[];
  /** Whether only the attempts that resume tasks from before the deployment count. */
  readonly onlyResumptions: boolean;
}

export function judgeRollout(view: FleetView): Judgement {
  const { record, now } = view;
  const { watch: before, ...state } = view.state;
  const { revision, spec } = latestRevision(record);
  const { failuresMax, watchMs = WATCH_MS_DEFAULT } = spec.roll;
  // A rollback fails the tasks that recorded steps of the bad release, which must not bring that release back.
  if (failuresMax === undefined || listLatestRun(record).some(({ isRollback }) => isRollback)) return { state };
  const own = hasLatestKind(record, before?.revision) ? before : undefined;
  const isComplete = hasLatestKind(record, state.good);
  if (isComplete && (own === undefined || (own.until ?? Number.POSITIVE_INFINITY) <= now)) return { state };
  const from = isComplete ? own?.from : state.good;
  // A rollout that supersedes an unfinished one may never see the workers which that one has stopped.
  const dropped = findDropped(view, own ?? (before?.until === undefined ? before : undefined));
  const watch = { revision, ...(from !== undefined && { from }), ...(dropped.length > 0 && { dropped }) };
  // A fleet that has not asked for a watch must not be rolled back by an outage long after its deployment.
  const onlyResumptions = isComplete && spec.roll.watchMs === undefined;
  const excess = findExcess(view, { failuresMax, dropped, onlyResumptions });
  if (isComplete && excess === undefined)
    return { state: { ...state, watch: { ...watch, until: own?.until ?? now + watchMs } } };
  const { good: _, ...rest } = state;
  return { state: { ...rest, ...(from !== undefined && { good: from }), watch }, excess };
}

/** Lists the handlers that old workers have had, and that no new worker has. */
function findDropped({ record, members, workload }: FleetView, before: RolloutWatch | undefined): readonly string[] {
  const [old, current] = [new Set(before?.dropped), new Set<string>()];
  for (const { name, revision } of members) {
    const names = hasLatestKind(record, revision) ? current : old;
    for (const handler of workload.handlersOf(name) ?? []) names.add(handler);
  }
  return [...old]
    .filter((handler) => !current.has(handler))
    .toSorted()
    .slice(0, DROPPED_MAX);
}

function findExcess(
  { record, members, workload }: FleetView,
  { failuresMax, dropped, onlyResumptions }: Criteria,
): string | undefined {
  const own = members.filter(({ revision }) => hasLatestKind(record, revision));
  const attempts = sumAttempts(own.flatMap(({ running }) => running?.attempts ?? []));
  if (onlyResumptions) {
    const durable = (attempts.durable ?? []).filter(({ isInherited }) => isInherited);
    return describeExcessFailures({ succeeded: 0, failed: 0, durable }, failuresMax);
  }
  const excess = describeExcessFailures(attempts, failuresMax);
  // Until a new worker has registered, every handler looks dropped.
  if (excess !== undefined || failuresMax >= 1 || own.every(({ tasks }) => tasks === undefined)) return excess;
  // The tasks of a missing handler are never assigned, so no attempt fails.
  const { queues } = latestRevision(record).spec;
  return dropped
    .map((handler) => describeMissingHandler(handler, workload.countUnserved(handler, queues)))
    .find((reason) => reason !== undefined);
}
