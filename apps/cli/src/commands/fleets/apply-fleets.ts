import { formatDuration, formatNames } from '@reeve/base';
import { refusal, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { withFleets } from '@reeve/command/fleet-access';
import { inputName } from '@reeve/command/input/contents';
import { localIdentity } from '@reeve/command/input/local-identity';
import { readText } from '@reeve/command/input/text-input';
import { clientTls } from '@reeve/command/input/tls-files';
import { count, formatBytes } from '@reeve/command/output/format';
import type { HostReport } from '@reeve/fleets';
import { awaitsCheck, type FleetSpec, fits, isSwitchedOff, latestRevision, workerKind } from '@reeve/fleets';
import { uploadRelease } from '@reeve/operations/fleets/agent-requests';
import type { Fleet, Fleets } from '@reeve/operations/fleets/fleets';
import { type FleetFile, readFleets } from '../../fleets/fleet-file.ts';
import { followRollout } from '../../fleets/follow-rollout.ts';
import { type PackedRelease, packRelease, type ReleaseSummary } from '../../fleets/pack.ts';
import { findUnmetRequirement, type ReleaseRequirements } from '../../fleets/release-dependencies.ts';
import { describeStranded } from './fleet-messages.ts';

/** Parsed options of `reeve fleet apply`. */
export interface RawApply {
  readonly dryRun?: true;
  readonly skipCheck?: true;
  readonly wait: boolean;
  readonly comment?: string;
  readonly author?: string;
}

/** A fleet from a file, with its packed release. */
interface PackedFleet {
  readonly name: string;
  readonly spec: FleetSpec;
  readonly release: PackedRelease | undefined;
}

export async function applyFleets(context: Context, files: readonly string[], raw: RawApply): Promise<ExitCode> {
  const fleets = (await Promise.all(files.map(readFile))).flat();
  const wanted: PackedFleet[] = [];
  try {
    for (const fleet of fleets) wanted.push(await packFleet(fleet));
    return await withFleets(context, async (store) => {
      const changed: string[] = [];
      for (const fleet of wanted) if (await apply({ context, store, raw }, fleet)) changed.push(fleet.name);
      if (raw.dryRun === true || !raw.wait) return EXIT_CODES.ok;
      return followRollout(context, store, changed);
    });
  } finally {
    for (const { release } of wanted) release?.remove();
  }
}

async function readFile(file: string): Promise<readonly FleetFile[]> {
  return readFleets(await readText(file), inputName(file));
}

async function packFleet({ name, spec, ships, allowSecrets }: FleetFile): Promise<PackedFleet> {
  if (ships === undefined) return { name, spec, release: undefined };
  const release = await packRelease(ships, spec.handlers, allowSecrets);
  if (spec.release === undefined || spec.release === release.digest)
    return { name, spec: { ...spec, release: release.digest }, release };
  release.remove();
  throw usageError(`The SHA-256 of release ${ships} is ${release.digest}, which does not match the fleet file`);
}

interface ApplyContext {
  readonly context: Context;
  readonly store: Fleets;
  readonly raw: RawApply;
}

/** Applies one fleet. Returns whether it changed. */
async function apply({ context, store, raw }: ApplyContext, { name, spec, release }: PackedFleet): Promise<boolean> {
  const { output } = context;
  let change: Change | undefined;
  let isUploaded = false;
  await store.revise(name, async (before) => {
    change = describeChange(before, spec) ?? describeRepeat(before, raw);
    if (change === undefined) return undefined;
    if (release?.needs !== undefined)
      requireCompatibleHosts({ name, spec }, release.needs, await store.readHostReports());
    if (release !== undefined && !isUploaded) output.note(describeRelease(name, release));
    if (raw.dryRun === true) return undefined;
    if (release !== undefined && !isUploaded)
      await uploadRelease(store, release, { ...clientTls(context.settings.tls), signal: context.stop });
    isUploaded = true;
    const { author = localIdentity(), comment, skipCheck: skipsCheck } = raw;
    return { spec, author, ...(comment !== undefined && { comment }), ...(skipsCheck && { skipsCheck }) };
  });
  const { revision, text } = change ?? { revision: undefined, text: 'unchanged' };
  const result = change === undefined ? 'unchanged' : raw.dryRun === true ? 'planned' : 'applied';
  const stranded = change !== undefined && isSwitchedOff(spec) ? await store.findStranded(name) : [];
  await output.show(
    { name, result, revision, release: release && toSummary(release), ...(stranded.length > 0 && { stranded }) },
    () => `${name}  ${text}${describeStranded(name, stranded)}`,
  );
  return change !== undefined;
}

function toSummary({ digest, files, bytes, unpackedBytes, likelySecrets, skipped }: PackedRelease): ReleaseSummary {
  return { digest, files, bytes, unpackedBytes, likelySecrets, skipped };
}

function describeRelease(name: string, release: ReleaseSummary): string {
  const { digest, files, bytes, unpackedBytes, likelySecrets, skipped } = release;
  const size = `${formatBytes(unpackedBytes)} (${formatBytes(bytes)} compressed)`;
  const lines = [`${name}  release ${digest.slice(0, 12)}: ${count(files, 'file')}, ${size}`];
  if (skipped.length > 0) lines.push(`${name}  skipped sockets, pipes and devices: ${formatNames(skipped)}`);
  if (likelySecrets.length > 0) lines.push(`${name}  includes, by allowSecrets: ${formatNames(likelySecrets)}`);
  return lines.join('\n');
}

/** Fails early; otherwise the rollout would fail host by host. @throws CliError `refused` */
function requireCompatibleHosts(
  { name, spec }: Pick<PackedFleet, 'name' | 'spec'>,
  needs: ReleaseRequirements,
  hosts: readonly HostReport[],
): void {
  const agents = hosts.flatMap(({ agent }) => (agent !== undefined && fits(spec, agent) ? [agent] : []));
  const unfit = agents.flatMap((agent) => {
    const lack = findUnmetRequirement(needs, agent);
    return lack === undefined ? [] : [`${agent.host} ${lack}`];
  });
  if (unfit.length === 0) return;
  const advice = `Upgrade these hosts, select others with "hosts" in the fleet file, or correct the release's package.json.`;
  throw refusal(`Some hosts cannot run the release of fleet ${name}:\n${unfit.join('\n')}`, advice);
}

interface Change {
  readonly revision: number;
  readonly text: string;
}

/** Describes how the spec differs from the stored fleet. Returns undefined if it does not. */
function describeChange(before: Fleet | undefined, spec: FleetSpec): Change | undefined {
  const many = spec.per === 'host' ? `${count(spec.count, 'worker')} per host` : count(spec.count, 'worker');
  const release = spec.release === undefined ? '' : `, release ${spec.release.slice(0, 12)}`;
  if (before === undefined) return { revision: 1, text: `revision 1: starts ${many}${release}` };
  const { revision, spec: old } = latestRevision(before.record);
  if (JSON.stringify(sorted(old)) === JSON.stringify(sorted(spec))) return undefined;
  const next = revision + 1;
  if (workerKind(old) === workerKind(spec))
    return { revision: next, text: `revision ${next}: ${many}; running workers are kept` };
  const { parallel, drainMs } = { parallel: spec.roll.parallel, drainMs: spec.drainMs };
  const pace = `${parallel} at a time, drain timeout ${formatDuration(drainMs)}`;
  return { revision: next, text: `revision ${next}: replaces ${many}${release}; ${pace}` };
}

/** An unchanged file is applied again to repeat a check that has stopped its rollout, or to override a check. */
function describeRepeat(before: Fleet | undefined, { skipCheck }: RawApply): Change | undefined {
  if (before === undefined || !awaitsCheck(before.record, before.state)) return undefined;
  const latest = latestRevision(before.record).revision;
  if (!skipCheck && before.state.failed?.revision !== latest) return undefined;
  const revision = latest + 1;
  return { revision, text: `revision ${revision}: ${skipCheck ? 'skips' : 'repeats'} the check of the release` };
}

/** Normalizes key order for comparison. */
function sorted(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const entries = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return entries.map(([name, one]) => [name, sorted(one)]);
}
