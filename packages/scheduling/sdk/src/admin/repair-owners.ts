import { eachLimited } from '@reeve/base';
import type { RequestOptions } from '@reeve/client';
import { FamilyStore, type FamilyTarget, planRewind, readFamilyOutlines } from '@reeve/task-store';
import { listOwnTasks, type TaskId } from '@reeve/tasks';
import type { ReeveSession } from '../connection/session-access.ts';
import { shareScan } from '../families/family-session.ts';
import { ignoreUnreadable } from './retry-steps.ts';

const PARENTS_IN_FLIGHT = 8;

/** What the repair of a durable task does with a child. `discarded`: an earlier retry has replaced it. */
type Fate = 'repaired' | 'replaced' | 'kept' | 'discarded';

/**
 * The topmost ancestor whose repair runs a task again. `discarded`: an earlier retry has replaced the task or an ancestor.
 * `none`: all its ancestors are durable tasks, and their repairs leave it alone.
 */
export type RepairOwner = { readonly taskId: TaskId } | 'discarded' | 'none';

/**
 * Finds out which repair reaches each child, so that it runs again once. Children that the records of durable tasks do not
 * account for are missing from the result.
 *
 * @param lines each is a task and its ancestors, from the parent upwards
 */
export async function findRepairOwners(
  session: ReeveSession,
  { lines, release }: { readonly lines: readonly (readonly TaskId[])[]; readonly release: string },
  signal: AbortSignal,
): Promise<ReadonlyMap<TaskId, RepairOwner>> {
  const toTarget = shareScan(session);
  const fates = new Map<TaskId, ReadonlyMap<TaskId, Fate> | undefined>();
  await eachLimited(new Set(lines.flatMap((line) => line.slice(1))), PARENTS_IN_FLIGHT, async (taskId) => {
    const found = await session.connection.run(
      (client, request) => readFates(toTarget(client), { taskId, release }, request).catch(ignoreUnreadable),
      { signal },
    );
    fates.set(taskId, found);
  });
  const owners = new Map<TaskId, RepairOwner>();
  for (const line of lines) {
    const owner = findOwner(line, (parent, child) => fates.get(parent)?.get(child));
    if (owner !== undefined) owners.set(line[0] as TaskId, owner);
  }
  return owners;
}

function findOwner(
  line: readonly TaskId[],
  findFate: (parent: TaskId, child: TaskId) => Fate | undefined,
): RepairOwner | undefined {
  const fates = line.slice(1).map((parent, at) => findFate(parent, line[at] as TaskId));
  if (fates.includes('discarded')) return 'discarded';
  let top = 0;
  for (const [at, fate] of fates.entries())
    if (fate === 'replaced' || (fate === 'repaired' && top === at)) top = at + 1;
  if (top > 0) return { taskId: line[top] as TaskId };
  return fates.includes(undefined) ? undefined : 'none';
}

async function readFates(
  target: FamilyTarget,
  { taskId, release }: { readonly taskId: TaskId; readonly release: string },
  request: RequestOptions,
): Promise<ReadonlyMap<TaskId, Fate> | undefined> {
  const [task] = await readFamilyOutlines(target, [taskId], request);
  if (task?.kind !== 'durable') return undefined;
  const { children, record } = await new FamilyStore(target).read(task, request);
  const rewind = await planRewind(target, { task, start: { release } }, request);
  const fates = new Map<TaskId, Fate>(children.map((child) => [child, 'discarded']));
  for (const child of listOwnTasks(record.entries)) fates.set(child, 'kept');
  for (const child of rewind?.children ?? []) fates.set(child, 'replaced');
  for (const repair of rewind?.repairs ?? []) fates.set(repair.task.taskId, 'repaired');
  return fates;
}
