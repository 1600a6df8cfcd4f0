import type { Coordination } from '@reeve/client';
import type { TaskDescription } from '@reeve/task-store';
import type { WaitingReason } from '@reeve/tasks';
import { MembershipReader } from './membership-reader.ts';
import { parentsByWorker, readPossibleChildren } from './parents.ts';
import { type ScanOptions, scanAssignments } from './task-scan.ts';
import { buildExplainer, NO_PRIMARY, readWaitingFacts } from './waiting-facts.ts';

const SLOT_REASONS: ReadonlySet<string | undefined> = new Set(['slots_busy', 'fair_share']);

/** Explains why each task is waiting, including causes in other tasks, such as held keys or full slots. */
export async function explainTasks(
  client: Coordination,
  scan: ScanOptions,
  tasks: readonly TaskDescription[],
): Promise<readonly (WaitingReason | typeof NO_PRIMARY)[]> {
  const { layout, request } = scan;
  const members = new MembershipReader(client, layout, request);
  const [workers, primary] = await Promise.all([members.workers(), members.primary()]);
  if (primary === undefined) return tasks.map(() => NO_PRIMARY);
  // Finding the parents takes a scan, so it waits until a reason depends on them.
  const facts = await readWaitingFacts(client, scan, { tasks, workers, primary, parents: new Map() });
  const reasons = tasks.map(buildExplainer(facts, Date.now()));
  const children = tasks.filter(({ spec }, at) => spec.parent !== undefined && SLOT_REASONS.has(reasons[at]?.code));
  if (children.length === 0) return reasons;
  const running = await scanAssignments(client, scan);
  if (!children.some(({ spec: { parent } }) => parent !== undefined && running.has(parent))) return reasons;
  const parents = parentsByWorker(running, await readPossibleChildren(client, scan, running));
  return tasks.map(buildExplainer({ ...facts, parents }, Date.now()));
}
