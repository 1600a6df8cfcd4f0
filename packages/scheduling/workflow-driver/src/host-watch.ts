import type { Journal } from '@reeve/attempts/journal/journal';
import type { Suspender } from '@reeve/durable/engine/suspender';
import type { BroadcastHosts } from '@reeve/sdk-core/in-handler';

const INTERVAL_MS_MIN = 1_000;
const INTERVAL_MS_MAX = 300_000;

/** For each host without a suitable worker: its index, and when a check first missed it, on the coordinators' clock. */
export type Absences = readonly (readonly [host: number, since: number])[];

export interface HostWatchOptions {
  readonly hosts: readonly string[];
  /** As an earlier attempt has saved them. */
  readonly absences: Absences;
  /** How long a host may be without a suitable worker. */
  readonly absenceMsMax: number;
  readonly listHosts: () => Promise<BroadcastHosts>;
  readonly save: (absences: Absences) => Promise<unknown>;
  /** Called after each check, until the host is back. */
  readonly onGone: (host: string) => Promise<void>;
  readonly journal: Pick<Journal, 'now' | 'wait'>;
  readonly suspender?: Suspender | undefined;
  readonly signal: AbortSignal;
}

/**
 * Reports the hosts of a broadcast that have left for good, until `signal` is aborted. The start deadline of a part does
 * not cover its later attempts, which would wait for such a host for ever. The broadcast can be suspended between two checks.
 */
export async function watchHosts(options: HostWatchOptions): Promise<void> {
  const { hosts, absenceMsMax, listHosts, save, onGone, journal, suspender, signal } = options;
  const intervalMs = Math.min(INTERVAL_MS_MAX, Math.max(INTERVAL_MS_MIN, absenceMsMax / 4));
  let { absences } = options;
  const check = async () => {
    const listed = await listHosts();
    const present = new Set([...listed.hosts, ...listed.skipped]);
    const [now, known] = [Math.floor(journal.now()), new Map(absences)];
    const found: Absences = hosts.flatMap((host, at) =>
      present.has(host) ? [] : [[at, known.get(at) ?? now] as const],
    );
    if (String(found) !== String(absences)) await save(found);
    absences = found;
    // Half an interval of margin, so that a part that never started fails on its own start deadline first.
    for (const [at, since] of found)
      if (now - since >= absenceMsMax + intervalMs / 2) await onGone(hosts[at] as string);
  };
  while (!signal.aborted) {
    // A failed check is ignored: either the attempt was aborted, or the next check tries again.
    await (suspender?.work(check) ?? check()).catch(() => {});
    const due = { until: Math.ceil(journal.now() + intervalMs) };
    const waiting = journal.wait(due, signal);
    await (suspender?.wait(due, waiting) ?? waiting);
  }
}
