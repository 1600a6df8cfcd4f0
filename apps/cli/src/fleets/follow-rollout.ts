import { formatDuration } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { interrupted } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import type { HostReport } from '@reeve/fleets';
import { awaitsCheck, type FleetProgress, findRevision, latestRevision, rolloutProgress } from '@reeve/fleets';
import type { Fleet, Fleets } from '@reeve/operations/fleets/fleets';
import { describeUnjudged, describeWatch } from './describe-watch.ts';

const POLL_MS = 500;
const CONTINUES = 'The rollout continues. Check its progress with "reeve fleet list".';

/** Covers a failover or the restart of an agent, during which no deadline of the fleet runs. */
const STALL_MARGIN_MS = 5 * 60_000;

/** A line of output about a rollout. An exit code means that the command stops following it. */
interface Report {
  readonly text: string;
  readonly exitCode?: ExitCode;
}

/** Prints progress until each rollout has finished or stalled. A failure takes precedence in the exit code. */
export async function followRollout(
  { output, signal }: Context,
  store: Fleets,
  names: readonly string[],
): Promise<ExitCode> {
  const revisions = new Map<string, number>();
  const printed = new Map<string, { readonly text: string; readonly at: number }>();
  let exitCode: ExitCode = EXIT_CODES.ok;
  for (const open = new Set(names); open.size > 0; await sleep(POLL_MS, { signal }).catch(() => undefined)) {
    if (signal.aborted) throw interrupted({ advice: CONTINUES });
    const hosts = await store.readHostReports();
    for (const name of open) {
      const fleet = await store.find(name);
      const last = printed.get(name);
      const report: Report =
        fleet === undefined
          ? { text: 'was deleted', exitCode: EXIT_CODES.failed }
          : (rolloutOutcome(fleet, { hosts, revisions }) ?? reportProgress(fleet, hosts, last));
      if (last?.text !== report.text) {
        output.note(`${name}  ${report.text}`);
        printed.set(name, { text: report.text, at: Date.now() });
      }
      if (report.exitCode === undefined) continue;
      open.delete(name);
      if (exitCode !== EXIT_CODES.failed && report.exitCode !== EXIT_CODES.ok) exitCode = report.exitCode;
    }
  }
  return exitCode;
}

/** Reports a stall if nothing has changed for as long as one drain and a failed start on two hosts can take. */
function reportProgress(fleet: Fleet, hosts: readonly HostReport[], last?: Report & { readonly at: number }): Report {
  const text = progressText(fleet, hosts);
  const { drainMs, roll } = latestRevision(fleet.record).spec;
  const limitMs = drainMs + 2 * roll.deadlineMs + STALL_MARGIN_MS;
  if (last?.text !== text || Date.now() - last.at < limitMs) return { text };
  return { text: `no progress for ${formatDuration(limitMs)}. ${CONTINUES}`, exitCode: EXIT_CODES.timedOut };
}

function progressText(fleet: Fleet, hosts: readonly HostReport[]): string {
  const { check } = fleet.state;
  if (check?.outcome === 'running') return `checking the release on ${check.host}`;
  const { healthy, wanted, old } = rolloutProgress(fleet, hosts, Date.now());
  const rest = old === 0 ? '' : `, ${old} old`;
  const { problem } = fleet.state;
  return `${healthy} of ${wanted} healthy${rest}${problem === undefined ? '' : `: ${problem}`}`;
}

/** Whether the fleet is scaled to zero and has no workers left. */
export function isEmpty({ healthy, wanted, old }: FleetProgress): boolean {
  return wanted + healthy + old === 0;
}

interface RolloutState {
  readonly hosts: readonly HostReport[];
  /** The applied revision of each fleet. */
  readonly revisions: Map<string, number>;
}

/** Returns the outcome of a rollout, or undefined while it is in progress. */
function rolloutOutcome(fleet: Fleet, { hosts, revisions }: RolloutState): Report | undefined {
  const { name, record, state } = fleet;
  const latest = latestRevision(record);
  const applied = revisions.get(name) ?? latest.revision;
  revisions.set(name, applied);
  if (latest.revision !== applied) {
    const log = findRevision(record, applied)?.failure?.split('\n').slice(1) ?? [];
    return {
      text: [latest.comment ?? `superseded by revision ${latest.revision}`, ...log].join('\n'),
      exitCode: EXIT_CODES.failed,
    };
  }
  if (state.good === applied) {
    const watched = state.watch && latest.spec.roll.watchMs !== 0 ? describeWatch(latest.spec.roll) : undefined;
    const parts = [`revision ${applied} is healthy`, watched, describeUnjudged(fleet, hosts)];
    return { text: parts.filter((part) => part !== undefined).join('; '), exitCode: EXIT_CODES.ok };
  }
  // A fleet without workers still has to pass its check.
  if (!awaitsCheck(record, state) && latest.spec.per === 'fleet' && isEmpty(rolloutProgress(fleet, hosts, Date.now())))
    return { text: `revision ${applied} is scaled to zero`, exitCode: EXIT_CODES.ok };
  const staysFailed = latest.spec.roll.onFailure === 'stop' || state.good === undefined;
  if (state.failed?.revision === applied && staysFailed)
    return { text: state.problem ?? state.failed.reason, exitCode: EXIT_CODES.failed };
  return undefined;
}
