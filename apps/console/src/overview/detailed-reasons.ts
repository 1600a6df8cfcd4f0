import type { Reeve } from '@reeve/sdk';
import { explainTasks, getSession } from '@reeve/sdk/following';
import type { OpenTasks, TaskKind } from '@reeve/task-index';
import { TaskStore } from '@reeve/task-store';
import type { WaitingReason } from '@reeve/tasks';
import type { ClusterMembership } from '../cache/cluster-caches.ts';
import { explainKinds, type WaitingKind } from './waiting.ts';

/** Reasons that can hide a cause unknown to the index: a concurrency limit, or slots held by parent tasks. */
const GENERAL_REASONS: ReadonlySet<string> = new Set([
  'next_in_line',
  'slots_busy',
  'queue_limited',
  'queue_rate_limited',
  'handler_rate_limited',
]);
const DETAILED_REASONS: ReadonlySet<string> = new Set([
  'key_limited',
  'key_rate_limited',
  'key_held',
  'breaker_open',
  'resources_busy',
  'slots_held_by_parents',
  'limit_held_by_parents',
]);
const KEY_CAUSES: Partial<Record<WaitingReason['code'], string>> = {
  key_limited: 'a concurrency limit',
  key_rate_limited: 'a rate limit',
  key_held: 'a hold',
  breaker_open: 'a circuit breaker',
};
/** Tasks that have waited less than this are probably about to start. */
const WAITED_MS = 5_000;
/** Maximum task kinds to inspect, longest waiting first. */
const KINDS_MAX = 5;
const READ_MS_MAX = 3_000;

/** The waiting reason of the oldest task of each kind. */
export type DetailedReasons = ReadonlyMap<TaskKind, WaitingReason>;

/** Reads why tasks have waited long although a worker could run them, using the oldest task of each kind. */
export async function readDetailedReasons(
  reeve: Reeve,
  open: readonly OpenTasks[],
  cluster: ClusterMembership,
): Promise<DetailedReasons> {
  const now = Date.now();
  const stuck = explainKinds(open, cluster, now)
    .filter(({ reason, readySince = now }) => GENERAL_REASONS.has(reason.code) && now - readySince >= WAITED_MS)
    .sort((a, b) => (a.readySince ?? now) - (b.readySince ?? now))
    .flatMap(({ kind, oldest }) => (oldest === undefined ? [] : [{ kind, oldest }]))
    .slice(0, KINDS_MAX);
  const detailed = new Map<TaskKind, WaitingReason>();
  if (stuck.length === 0) return detailed;
  const { connection, layout } = getSession(reeve);
  const reasons = await connection.run(
    async (client, request) => {
      const store = new TaskStore(client, layout);
      const found = await Promise.all(stuck.map(({ oldest }) => store.describe(oldest, request)));
      const waiting = found.flatMap((task) => (task?.state === 'waiting' ? [task] : []));
      const explained = await explainTasks(client, { layout, request }, waiting);
      return new Map(explained.map((reason, at) => [waiting[at]?.taskId, reason] as const));
    },
    { timeoutMs: READ_MS_MAX },
  );
  for (const { kind, oldest } of stuck) {
    const reason = reasons.get(oldest);
    if (reason !== undefined && isDetailed(reason)) detailed.set(kind, reason);
  }
  return detailed;
}

function isDetailed(reason: WaitingKind['reason']): reason is WaitingReason {
  return DETAILED_REASONS.has(reason.code);
}

/** Replaces general waiting reasons with the detailed ones. */
export function withDetailedReasons(
  waiting: readonly WaitingKind[],
  detailed: DetailedReasons,
): readonly WaitingKind[] {
  return waiting.map((tasks) => {
    const reason = GENERAL_REASONS.has(tasks.reason.code) ? detailed.get(tasks.kind) : undefined;
    if (reason === undefined) return tasks;
    // Tasks of one kind can have different concurrency keys.
    const cause = tasks.ready > 1 ? KEY_CAUSES[reason.code] : undefined;
    const message = cause === undefined ? reason.message : `blocked by ${cause}; oldest task: ${reason.message}`;
    return { ...tasks, reason: { code: reason.code, message } };
  });
}
