import { formatExactDuration } from '@reeve/base/units';
import type { WaitingGroup } from '@reeve/sdk/following';
import type { WaitingReason } from '@reeve/tasks';
import { STRANDED_CODES } from '@reeve/tasks/stranded';
import type { Problem } from '../api/schemas/responses.ts';
import { countText, type Finding, type ProblemSources, toDetailPath } from './problem.ts';

const MINUTE_MS = 60_000;
/** Grace period for a worker that starts just after its tasks were submitted. */
const START_MS = 5_000;
/** Default queue latency threshold. */
const LATE_MS = 5 * MINUTE_MS;
/** The most names in one field of a filter, which has to fit into a URL. */
const NAMES_MAX = 20;

/** Waiting reasons that do not resolve without an operator, besides those of stranded tasks. */
const STUCK_REASONS: ReadonlySet<string> = new Set<WaitingReason['code']>([
  'no_worker',
  'queue_not_served',
  'handler_not_loaded',
  'commands_not_run',
  'labels_not_offered',
  'memory_not_offered',
  'resources_not_offered',
  'workers_draining',
  'slots_held_by_parents',
  'limit_held_by_parents',
]);

/** Intentional waiting reasons, which do not count as latency. */
const INTENTIONAL_REASONS: ReadonlySet<string> = new Set<WaitingReason['code']>([
  'queue_paused',
  'handler_paused',
  'key_limited',
  'key_rate_limited',
  'key_held',
  'breaker_open',
  'batch_filling',
]);

/** Reports the tasks whose release or code has no worker, even if they are still sleeping. */
export function findStrandedTasks({ waiting, isSampled }: ProblemSources): readonly Finding[] {
  return groupByMessage(waiting, STRANDED_CODES).map(({ groups, first: { message, release }, tasks }) => ({
    code: release === undefined ? 'change_not_deployed' : 'release_not_served',
    subject: message,
    severity: 'error',
    message: `${isSampled ? '~' : ''}${countText(tasks, 'task')} cannot start: ${message}`,
    tasks,
    filter: { state: 'waiting', ...(release === undefined ? selectWork(groups) : { pinnedTo: release }) },
    page: '/machines',
  }));
}

export function findUnstartableTasks({ waiting, isSampled, now }: ProblemSources): readonly Finding[] {
  const due = waiting.filter(({ dueAt }) => dueAt !== undefined && dueAt <= now);
  return groupByMessage(waiting, STUCK_REASONS).flatMap(({ groups, first: { code, message, queue }, tasks }) => {
    const since = groups.reduce((first, { dueAt = now }) => Math.min(first, dueAt), now);
    if (now - since < START_MS) return [];
    const filter = toExactFilter(groups, due);
    return {
      code: 'cannot_start',
      subject: message,
      severity: 'error',
      message: `${isSampled ? '~' : ''}${countText(tasks, 'task')} cannot start: ${message}`,
      ...(code === 'queue_not_served' && {
        advice: `Start one with "reeve worker --queues ${queue}", and --handlers FILE or --commands.`,
      }),
      since,
      tasks,
      ...(filter && { filter }),
      page: '/machines',
    };
  });
}

/** Largest first. */
function groupByMessage(waiting: readonly WaitingGroup[], codes: ReadonlySet<string>) {
  const byMessage = Map.groupBy(
    waiting.filter(({ code }) => codes.has(code)),
    ({ message }) => message,
  );
  return Array.from(byMessage.values(), (groups) => ({
    groups,
    first: groups[0] as WaitingGroup,
    tasks: Math.round(groups.reduce((sum, { tasks }) => sum + tasks, 0)),
  }))
    .filter(({ tasks }) => tasks > 0)
    .sort((a, b) => b.tasks - a.tasks);
}

const WORK_FIELDS = ['queue', 'handler', 'command'] as const;

/** Returns the narrowest filter that matches all of `groups`. */
function selectWork(groups: readonly WaitingGroup[]): Record<string, string[]> {
  const fields = WORK_FIELDS.flatMap((field) => {
    const names = new Set(groups.map((group) => group[field]));
    return names.has(undefined) || names.size > NAMES_MAX ? [] : [[field, [...names].sort()]];
  });
  return Object.fromEntries(fields);
}

/** Returns undefined if the filter would also select tasks that wait for another reason. */
function toExactFilter(groups: readonly WaitingGroup[], due: readonly WaitingGroup[]): Problem['filter'] {
  const work = selectWork(groups);
  const isSelected = (group: WaitingGroup) =>
    WORK_FIELDS.every((field) => work[field]?.includes(group[field] ?? '') ?? true);
  const isExact = due.every((group) => group.message === groups[0]?.message || !isSelected(group));
  return isExact ? { state: 'waiting', phase: ['ready', 'retrying'], ...work } : undefined;
}

export function findLateQueues({ waiting, isSampled, cluster: { lateness }, now }: ProblemSources): readonly Finding[] {
  const oldest = new Map<string, { readonly since: number; readonly why: string }>();
  for (const { queue = '', code, message, dueAt = now } of waiting)
    if (
      ![STUCK_REASONS, STRANDED_CODES, INTENTIONAL_REASONS].some((codes) => codes.has(code)) &&
      now - dueAt > (lateness.get(queue) ?? LATE_MS) &&
      dueAt < (oldest.get(queue)?.since ?? now)
    )
      oldest.set(queue, { since: dueAt, why: message });
  return [...oldest]
    .sort(([, a], [, b]) => a.since - b.since)
    .map(([queue, { since, why }]) => ({
      code: 'late',
      subject: queue,
      severity: 'warning',
      message: `Queue ${queue} has high latency: its oldest ${isSampled ? 'sampled ' : ''}task has waited ${waitText(now - since, lateness.get(queue))}`,
      since,
      advice: `Reason: ${why}.`,
      filter: { state: 'waiting', queue },
      page: toDetailPath('queues', queue),
    }));
}

/** The text changes at most once a minute, because each change is sent to every viewer. */
function waitText(waitedMs: number, thresholdMs: number | undefined): string {
  if (thresholdMs === undefined) return `${Math.round(waitedMs / MINUTE_MS)} minutes`;
  return `more than ${formatExactDuration(thresholdMs)}, its configured threshold`;
}
