import { sleep } from '@reeve/base/timers';
import { interrupted } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import type { HostReport } from '@reeve/fleets';
import { awaitsCheck, type FleetProgress, findRevision, latestRevision, rolloutProgress } from '@reeve/fleets';
import type { Fleet, Fleets } from '@reeve/operations/fleets/fleets';
import { describeUnjudged, describeWatch } from './describe-watch.ts';

const POLL_MS = 500;

/** Prints progress until each rollout finishes. Returns a failure exit code if any of them fails. */
export async function followRollout(
  { output, signal }: Context,
  store: Fleets,
  names: readonly string[],
): Promise<ExitCode> {
  const revisions = new Map<string, number>();
  const lastPrinted = new Map<string, string>();
  let exitCode: ExitCode = EXIT_CODES.ok;
  for (const open = new Set(names); open.size > 0; await sleep(POLL_MS, { signal }).catch(() => undefined)) {
    if (signal.aborted)
      throw interrupted({ advice: 'The rollout continues. Check its progress with "reeve fleet list".' });
    const hosts = await store.readHostReports();
    for (const name of open) {
      const fleet = await store.find(name);
      const end =
        fleet === undefined ? { text: 'was deleted', succeeded: false } : rolloutOutcome(fleet, { hosts, revisions });
      const text = end?.text ?? progressText(fleet as Fleet, hosts);
      if (lastPrinted.get(name) !== text) output.note(`${name}  ${text}`);
      lastPrinted.set(name, text);
      if (end === undefined) continue;
      open.delete(name);
      if (!end.succeeded) exitCode = EXIT_CODES.failed;
    }
  }
  return exitCode;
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
function rolloutOutcome(
  fleet: Fleet,
  { hosts, revisions }: RolloutState,
): { readonly text: string; readonly succeeded: boolean } | undefined {
  const { name, record, state } = fleet;
  const latest = latestRevision(record);
  const applied = revisions.get(name) ?? latest.revision;
  revisions.set(name, applied);
  if (latest.revision !== applied) {
    const log = findRevision(record, applied)?.failure?.split('\n').slice(1) ?? [];
    return {
      text: [latest.comment ?? `superseded by revision ${latest.revision}`, ...log].join('\n'),
      succeeded: false,
    };
  }
  if (state.good === applied) {
    const watched = state.watch && latest.spec.roll.watchMs !== 0 ? describeWatch(latest.spec.roll) : undefined;
    const parts = [`revision ${applied} is healthy`, watched, describeUnjudged(fleet, hosts)];
    return { text: parts.filter((part) => part !== undefined).join('; '), succeeded: true };
  }
  // A fleet without workers still has to pass its check.
  if (!awaitsCheck(record, state) && latest.spec.per === 'fleet' && isEmpty(rolloutProgress(fleet, hosts, Date.now())))
    return { text: `revision ${applied} is scaled to zero`, succeeded: true };
  const staysFailed = latest.spec.roll.onFailure === 'stop' || state.good === undefined;
  if (state.failed?.revision === applied && staysFailed)
    return { text: state.problem ?? state.failed.reason, succeeded: false };
  return undefined;
}
