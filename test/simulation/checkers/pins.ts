import type { PinCount } from '@reeve/tasks';
import type { Call, Commit, History, Moment, Violation } from '../history.ts';
import { COUNTS_PATH } from './counts.ts';
import { groupBy } from './limits/groups.ts';
import { readHandler, type StoredSpec, type Task } from './task.ts';

/** One call of a handler in a run with releases. */
interface ReleasePass {
  readonly taskId: string;
  readonly fence: number;
  readonly release: string | undefined;
  readonly pinnedOnly: boolean;
  /** For a child, the release of the pass that submitted it. */
  readonly from: string | undefined;
}

/** An operator's move of a task. Without `to`, it unpins. */
interface Move {
  readonly taskId: string;
  readonly to: string | undefined;
  readonly start: Moment;
  /** Absent if it was refused, because the task was not pinned. */
  end?: Moment;
}

export interface PinRecords {
  readonly passes: ReleasePass[];
  readonly moves: Move[];
  /** The number of the newest release. */
  newest: number;
}

/** Whether a task belongs to the story of releases. */
export function isReleaseTask(task: Task): boolean {
  return readHandler(task)?.startsWith('release-') === true;
}

/** Checks on which releases the tasks have run, from what handlers and operators saw. It does not read the stored pins. */
export function* checkPins(
  { passes, moves }: PinRecords,
  tasks: ReadonlyMap<string, Task>,
  { commits, calls }: History,
): Generator<Violation> {
  const assignedAt = new Map(commits.map(({ zxid, position }) => [zxid, position]));
  for (const [taskId, unordered] of groupBy(passes, (pass) => pass.taskId)) {
    const task = tasks.get(taskId) as Task;
    const own = unordered.map((pass) => ({ ...pass, at: assignedAt.get(pass.fence) ?? 0 })).sort((a, b) => a.at - b.at);
    const root = tasks.get(task.spec.parent ?? taskId) as Task;
    const isPinned = readHandler(root) === 'release-pinned' && readHandler(task) !== 'release-tool';
    // An attempt that was assigned while its parent was being unpinned submits unpinned children.
    const mayBeFree = root !== task && moves.some((move) => move.taskId === root.id && move.to === undefined);
    if (!isPinned && own.some(({ pinnedOnly }) => pinnedOnly))
      yield { rule: 'pinned-only', taskId, message: 'is not pinned, but ran on a worker for pinned tasks' };
    if (!isPinned || mayBeFree) continue;
    const fresh = calls.filter((call) => call.taskId === taskId && call.isFresh === true);
    for (const [rule, message] of checkReleases(own, { move: moves.find((move) => move.taskId === taskId), fresh }))
      yield { rule, taskId, message };
  }
  yield* checkPinCounts(commits);
}

/** A story moves a task at most once, and before it retries it. */
function* checkReleases(
  passes: readonly (ReleasePass & { readonly at: number })[],
  { move, fresh }: { readonly move: Move | undefined; readonly fresh: readonly Call[] },
): Generator<readonly [rule: string, message: string]> {
  const freshAt = fresh[0]?.start.position ?? Number.POSITIVE_INFINITY;
  const [before, after] = [passes.filter(({ at }) => at < freshAt), passes.filter(({ at }) => at > freshAt)];
  if (after.some(({ release }) => release !== after[0]?.release))
    yield ['pin', 'changed its release after a fresh retry'];
  const began = before[0]?.from ?? before[0]?.release;
  const changedAt = before.findIndex(({ release }) => release !== began);
  const later = changedAt === -1 ? [] : before.slice(changedAt);
  const target = move?.to ?? later[0]?.release;
  const stray = later.find(
    ({ release, at }) => move?.end === undefined || at < move.start.position || release !== target,
  );
  if (stray !== undefined) yield ['pin', `began on ${began}, and ran on ${stray.release} without a move there`];
  if (move?.to === undefined || move.end === undefined) return;
  const { position } = move.end;
  // The primary may have planned one assignment before it saw the move.
  const ignored = before
    .filter(({ at }) => at > position)
    .slice(1)
    .find(({ release }) => release !== move.to);
  if (ignored !== undefined) yield ['pin-move', `was moved to ${move.to}, but kept running on ${ignored.release}`];
}

/** Each published count includes the tasks that have had one pin since the count before, and the last one is exact. */
function* checkPinCounts(commits: readonly Commit[]): Generator<Violation> {
  const pins = new Map<string, string | undefined>();
  const finished = new Set<string>();
  const listOpen = () => [...pins].filter(([taskId, release]) => release !== undefined && !finished.has(taskId));
  let steady = new Map<string, string | undefined>();
  let published: readonly PinCount[] = [];
  for (const { op, path, data } of commits.flatMap(({ changes }) => changes)) {
    const [, , folder, , taskId] = path.split('/');
    if (op === 'check') continue;
    if (path === COUNTS_PATH && data !== undefined) {
      published = (data as { pins?: PinCount[] }).pins ?? [];
      for (const [release = '', tasks] of groupBy([...steady.values()], (release) => release ?? '')) {
        const counted = published.reduce((sum, pin) => sum + (pin.release === release ? pin.tasks : 0), 0);
        if (counted < tasks.length)
          yield { rule: 'pin-counts', message: `${release} was counted with ${counted} of ${tasks.length} tasks` };
      }
      steady = new Map(listOpen());
    }
    if (taskId === undefined || (folder !== 'tasks' && folder !== 'statuses')) continue;
    steady.delete(taskId);
    if (folder === 'tasks') pins.set(taskId, (data as StoredSpec | undefined)?.pinnedTo);
    else if (op === 'create') finished.add(taskId);
    else finished.delete(taskId);
  }
  if (listOpen().length === 0 && published.length > 0)
    yield { rule: 'pin-counts', message: `${published[0]?.release} is still counted as needed` };
}
