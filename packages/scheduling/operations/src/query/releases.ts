import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { MembershipReader, type WorkerSummary } from '@reeve/sdk-core/waiting/membership-reader';
import {
  describeUnservedPin,
  isNotificationWorker,
  type Pin,
  type PinCount,
  RELEASE_LABEL,
  toPinKey,
  type WorkerRecord,
} from '@reeve/tasks';
import { MatchingTasks } from './matching-tasks.ts';
import type { ReasonSummary } from './overview.ts';
import { readPublishedCounts } from './task-counts.ts';

/** A release that has connected workers or unfinished pinned tasks. */
export interface ReleaseSummary {
  readonly release: string;
  /** The number of its connected workers. */
  readonly workers: number;
  /** How many of them take only pinned tasks. */
  readonly pinnedOnlyWorkers: number;
  /** The number of unfinished tasks that are pinned to it. */
  readonly pinnedTasks: number;
  /** How many of them none of its workers can run. */
  readonly strandedTasks: number;
  /** Whether it has pinned tasks, or a worker that can pin another at any moment. */
  readonly needed: boolean;
}

/** Lists the releases by name. The numbers are never estimated, because a script may stop workers on their account. */
export async function listReleases(
  session: ReeveSession,
  options: CallOptions = {},
): Promise<readonly ReleaseSummary[]> {
  const { connection, layout } = session;
  const { workers, published } = await connection.run(async (client, request) => {
    const members = new MembershipReader(client, layout, request);
    // The workers come first: one that has left by then cannot pin a task that the counts would miss.
    const [workers, primary] = await Promise.all([members.workers(), members.primary()]);
    return { workers, published: await readPublishedCounts(client, { layout, request }, { primary }) };
  }, options);
  return summarizeReleases(published?.pins ?? (await scanPins(session, options)), toRecords(workers));
}

function summarizeReleases(pins: readonly PinCount[], workers: readonly WorkerRecord[]): readonly ReleaseSummary[] {
  const names = [
    ...pins.map(({ release }) => release),
    ...workers.flatMap(({ labels }) => labels[RELEASE_LABEL] || []),
  ];
  return [...new Set(names)].sort(new Intl.Collator('en', { numeric: true }).compare).map((release) => {
    const own = workers.filter(({ labels }) => labels[RELEASE_LABEL] === release);
    const pinned = pins.filter((pin) => pin.release === release);
    return {
      release,
      workers: own.length,
      pinnedOnlyWorkers: own.filter(({ pinnedOnly }) => pinnedOnly).length,
      pinnedTasks: sumTasks(pinned),
      strandedTasks: sumTasks(pinned.filter((pin) => describeUnservedPin(pin, own) !== undefined)),
      needed:
        pinned.length > 0 ||
        own.some(({ pinnedOnly, pinnedHandlers = [] }) => !pinnedOnly && pinnedHandlers.length > 0),
    };
  });
}

/** Returns the waiting reasons of the pinned tasks that no worker can run, whether or not they are due. */
export function explainStranded(
  pins: readonly PinCount[],
  workers: readonly WorkerSummary[],
): readonly (ReasonSummary & Pick<Pin, 'release'>)[] {
  if (pins.length === 0) return [];
  const records = toRecords(workers);
  const reasons = new Map<string, ReasonSummary & Pick<Pin, 'release'>>();
  for (const pin of pins) {
    const message = describeUnservedPin(pin, records);
    if (message === undefined) continue;
    const tasks = (reasons.get(message)?.tasks ?? 0) + pin.tasks;
    reasons.set(message, { code: 'release_not_served', message, tasks, release: pin.release });
  }
  return [...reasons.values()];
}

/** Reads every unfinished task, for when no primary provides the counts. */
async function scanPins(
  session: ReeveSession,
  { signal = new AbortController().signal }: CallOptions,
): Promise<readonly PinCount[]> {
  const filter = { state: ['waiting', 'running'], isPinned: true } as const;
  const pins = new Map<string, PinCount>();
  for await (const index of new MatchingTasks(session, filter).all(signal)) {
    for (const taskId of index.ids(filter)) {
      const { pinnedTo: release = '', queue = '', handler } = index.get(taskId)?.kind ?? {};
      const key = toPinKey({ release, queue, handler });
      pins.set(key, { release, queue, handler, tasks: (pins.get(key)?.tasks ?? 0) + 1 });
    }
  }
  return [...pins.values()];
}

function toRecords(workers: readonly WorkerSummary[]): readonly WorkerRecord[] {
  return workers.flatMap(({ record }) => (record === undefined || isNotificationWorker(record) ? [] : record));
}

function sumTasks(pins: readonly PinCount[]): number {
  return pins.reduce((sum, { tasks }) => sum + tasks, 0);
}
