import type { Reeve } from '@reeve/sdk';
import { explainTasks, getSession } from '@reeve/sdk/following';
import type { OpenTasks, TaskKind } from '@reeve/task-index';
import { TaskStore } from '@reeve/task-store';
import type { WaitingReason } from '@reeve/tasks';
import type { Surroundings } from '../following/surroundings.ts';
import { explainKinds, type WaitingKind } from './waiting.ts';

/** Behind these may be reasons that the index does not know: full keys, and slots that are held by who has submitted tasks. */
const ON_THE_SURFACE: ReadonlySet<string> = new Set(['next_in_line', 'slots_busy', 'queue_limited']);
const BEHIND: ReadonlySet<string> = new Set(['key_limited', 'slots_held_by_parents']);
/** What waits for less is about to start. */
const WAITED_MS = 5_000;
/** So many kinds of tasks are looked at, those that have waited longest. */
const KINDS_MAX = 5;
const READ_MS_MAX = 3_000;

/** Why tasks of a kind wait, as the oldest of them says. */
export type CloserReasons = ReadonlyMap<TaskKind, WaitingReason>;

/** Asks the oldest of those tasks that have waited long although some worker could run them. */
export async function lookClosely(
  reeve: Reeve,
  open: readonly OpenTasks[],
  around: Surroundings,
): Promise<CloserReasons> {
  const now = Date.now();
  const stuck = explainKinds(open, around, now)
    .filter(({ reason, readySince = now }) => ON_THE_SURFACE.has(reason.code) && now - readySince >= WAITED_MS)
    .sort((a, b) => (a.readySince ?? now) - (b.readySince ?? now))
    .flatMap(({ kind, oldest }) => (oldest === undefined ? [] : [{ kind, oldest }]))
    .slice(0, KINDS_MAX);
  const closer = new Map<TaskKind, WaitingReason>();
  if (stuck.length === 0) return closer;
  const { link, layout } = getSession(reeve);
  const reasons = await link.run(
    async (client, request) => {
      const store = new TaskStore(client, layout);
      const found = await Promise.all(stuck.map(({ oldest }) => store.describe(oldest, request)));
      const waiting = found.flatMap((task) => (task?.state === 'waiting' ? [task] : []));
      const told = await explainTasks(client, { layout, request }, waiting);
      return new Map(told.map((reason, at) => [waiting[at]?.taskId, reason] as const));
    },
    { timeoutMs: READ_MS_MAX },
  );
  for (const { kind, oldest } of stuck) {
    const reason = reasons.get(oldest);
    if (reason !== undefined && isBehind(reason)) closer.set(kind, reason);
  }
  return closer;
}

function isBehind(reason: WaitingKind['reason']): reason is WaitingReason {
  return BEHIND.has(reason.code);
}

/** The same kinds of tasks, with what a closer look has found. */
export function seenClosely(waiting: readonly WaitingKind[], closer: CloserReasons): readonly WaitingKind[] {
  return waiting.map((tasks) => {
    const reason = ON_THE_SURFACE.has(tasks.reason.code) ? closer.get(tasks.kind) : undefined;
    if (reason === undefined) return tasks;
    // Each may have keys of its own.
    const isFirstOfMany = reason.code === 'key_limited' && tasks.ready > 1;
    const message = isFirstOfMany ? `their keys are full; the first of them: ${reason.message}` : reason.message;
    return { ...tasks, reason: { code: reason.code, message } };
  });
}
