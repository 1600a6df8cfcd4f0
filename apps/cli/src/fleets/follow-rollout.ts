import { sleep } from '@reeve/base/timers';
import {
  type FleetStore,
  fits,
  isDrained,
  latestOf,
  type StoredFleet,
  type StoredHost,
  workerKind,
} from '@reeve/fleets';
import { interrupted } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { EXIT_CODES, type ExitCode } from '../exit-codes.ts';

/** How often it is looked how far a roll has come. */
const LOOK_MS = 500;

/** How a fleet fares, for people and programs. */
export interface FleetProgress {
  /** Workers as the latest revision wants them that are healthy. */
  readonly healthy: number;
  readonly wanted: number;
  /** Workers of earlier revisions that still take tasks. */
  readonly old: number;
}

/** How far a fleet is on its way to its latest revision. */
export function progressOf(
  { name, record, state }: StoredFleet,
  hosts: readonly StoredHost[],
  now = Date.now(),
): FleetProgress {
  const { spec } = latestOf(record);
  const kind = workerKind(spec);
  const isLatest = (revision: number) =>
    record.revisions.some((one) => one.revision === revision && workerKind(one.spec) === kind);
  const agents = hosts.flatMap(({ agent }) => agent ?? []);
  const workers = agents
    .flatMap(({ workers }) => workers)
    .filter(({ fleet, phase }) => fleet === name && phase !== 'stopping');
  const open = hosts.filter((host) => host.agent !== undefined && !isDrained(host, now) && fits(spec, host.agent));
  const wanted = spec.scale === undefined ? spec.count : (state.count ?? spec.count);
  return {
    healthy: workers.filter(({ revision, phase }) => phase === 'healthy' && isLatest(revision)).length,
    wanted: spec.per === 'host' ? wanted * open.length : wanted,
    old: workers.filter(({ revision }) => !isLatest(revision)).length,
  };
}

/** Follows fleets until they are what they should be. The exit code says whether all of them have come to that. */
export async function followRoll(
  { output, signal }: Context,
  store: FleetStore,
  names: readonly string[],
): Promise<ExitCode> {
  const revisions = new Map<string, number>();
  const told = new Map<string, string>();
  let exitCode: ExitCode = EXIT_CODES.ok;
  for (const open = new Set(names); open.size > 0; await sleep(LOOK_MS, { signal }).catch(() => undefined)) {
    if (signal.aborted) throw interrupted({ advice: 'The roll goes on: reeve fleet list shows how far it has come.' });
    const hosts = await store.hosts();
    for (const name of open) {
      const fleet = await store.fleet(name);
      const end = fleet === undefined ? { text: 'was deleted', isGood: false } : endOf(fleet, { hosts, revisions });
      const text = end?.text ?? progressText(fleet as StoredFleet, hosts);
      if (told.get(name) !== text) output.note(`${name}  ${text}`);
      told.set(name, text);
      if (end === undefined) continue;
      open.delete(name);
      if (!end.isGood) exitCode = EXIT_CODES.failed;
    }
  }
  return exitCode;
}

function progressText(fleet: StoredFleet, hosts: readonly StoredHost[]): string {
  const { healthy, wanted, old } = progressOf(fleet, hosts);
  const rest = old === 0 ? '' : `, ${old} old`;
  const { problem } = fleet.state;
  return `${healthy} of ${wanted} healthy${rest}${problem === undefined ? '' : `: ${problem}`}`;
}

/** Whether nothing is to run, and nothing does. */
export function isEmpty({ healthy, wanted, old }: FleetProgress): boolean {
  return wanted + healthy + old === 0;
}

interface Following {
  readonly hosts: readonly StoredHost[];
  /** Which one was applied. */
  readonly revisions: Map<string, number>;
}

/** What a roll has come to; undefined while it goes on. */
function endOf(
  fleet: StoredFleet,
  { hosts, revisions }: Following,
): { readonly text: string; readonly isGood: boolean } | undefined {
  const { name, record, state } = fleet;
  const latest = latestOf(record);
  const applied = revisions.get(name) ?? latest.revision;
  revisions.set(name, applied);
  if (latest.revision !== applied)
    return { text: latest.comment ?? `revision ${latest.revision} has replaced it`, isGood: false };
  if (state.good === applied) return { text: `revision ${applied} is healthy`, isGood: true };
  if (latest.spec.per === 'fleet' && isEmpty(progressOf(fleet, hosts)))
    return { text: `revision ${applied} has no workers, as none are wanted now`, isGood: true };
  const isLeft = latest.spec.roll.onFailure === 'stop' || state.good === undefined;
  if (state.failed?.revision === applied && isLeft)
    return { text: state.problem ?? state.failed.reason, isGood: false };
  return undefined;
}
