import { type ListedBackup, listManifests, sortBackups } from '@reeve/backup/repository/manifest';
import { selectBackup } from '@reeve/backup/repository/verify';
import { type Candidate, requireComplete } from '@reeve/backup/restore/choose-backup';
import { type CliError, notFound, quote } from '@reeve/command/cli-error';
import { shellQuote } from '@reeve/command/output/format';
import { z } from 'zod';
import { SERVE_CONFIG } from '../serve-files.ts';
import type { Deployment } from './deployment.ts';
import type { WantedHost } from './host-plan.ts';
import { acceptDirectory, COPY_MS_MAX, receiveDirectory, runReeve, sendDirectory } from './host-scripts.ts';
import { ETC } from './host-state.ts';

/** Holds backups from another host, until they are restored. */
const BORROWED = '/var/backups/reeve-borrowed';
const SURVIVOR = '/var/backups/reeve-survivor';
const SURVIVOR_FILE = `${SURVIVOR}/coordinator.backup`;

const Listed = z.discriminatedUnion('state', [
  z.object({ id: z.string(), state: z.literal('damaged'), reason: z.string() }),
  z.object({
    id: z.string(),
    state: z.enum(['complete', 'incomplete']),
    zxid: z.number(),
    at: z.number(),
    problems: z.array(z.string()),
    fleetNamespaces: z.array(z.string()).optional(),
  }),
]);

/** A backup, and the hosts that can read it. A local directory has different backups on each host. */
export interface FoundBackup extends Candidate {
  readonly from: string;
  readonly holders: readonly WantedHost[];
}

/**
 * Chooses a backup among those that the hosts can read, by the rules of `reeve restore`. Returns undefined if there is none.
 *
 * @throws CliError, BackupError
 */
export async function findBackup(
  deployment: Deployment,
  hosts: readonly WantedHost[],
): Promise<FoundBackup | undefined> {
  const { options } = deployment;
  const listed: ListedBackup<
    Candidate & { readonly zxid: number; readonly from: string; readonly host: WantedHost }
  >[] = [];
  for (const host of hosts) {
    const from = options.from ?? host.backups;
    if (from === undefined) continue;
    const skip = from.startsWith('/') ? `[ -d ${shellQuote(from)} ] || exit 0\n` : '';
    const list = runReeve(host, options.version, ['backup', 'list', '--from', from, '--json']);
    const output = await deployment.run(host, { purpose: 'list the backups', lines: skip + list });
    for (const line of output.split('\n').filter((text) => text !== '')) {
      const backup = Listed.parse(JSON.parse(line));
      listed.push(backup.state === 'damaged' ? backup : { ...backup, manifest: { ...backup, from, host } });
    }
  }
  const sorted = sortBackups(listed);
  const chosen = selectBackup(sorted, options.backup);
  if (chosen === undefined && options.backup !== undefined) throw toMissingBackup(deployment, hosts);
  if (chosen === undefined) return undefined;
  const readable = listManifests(sorted);
  if (!options.allowIncomplete) requireComplete(chosen, readable, Date.now());
  const { id, at, problems, fleetNamespaces, from } = chosen;
  const holders = readable.filter((one) => one.id === id && one.from === from).map(({ host }) => host);
  return { id, at, problems, fleetNamespaces, from, holders };
}

export function toMissingBackup({ options }: Deployment, hosts: readonly WantedHost[]): CliError {
  const what = options.backup === undefined ? 'backup' : `backup ${quote(options.backup)}`;
  const advice =
    'Mount or copy the backups to one of the hosts. "reeve cluster restore" takes another place with --from.';
  return notFound(`The hosts find no ${what} in ${options.from ?? hosts[0]?.backups ?? 'any destination'}`, advice);
}

/** Runs `reeve restore` on a stopped host. A host that cannot read the backup first gets a copy. @throws CliError */
export async function restoreBackup(
  deployment: Deployment,
  host: WantedHost,
  { id, from, holders, problems, flags }: FoundBackup & { readonly flags: readonly string[] },
): Promise<void> {
  const args = ['--backup', id, ...(problems.length > 0 ? ['--allow-incomplete'] : []), ...flags];
  const [holder = host] = holders.some(({ address }) => address === host.address) ? [] : holders;
  if (holder === host) return runRestore(deployment, host, ['--from', from, ...args]);
  await removeCopy(deployment, host, BORROWED);
  await copyDirectory(deployment, [holder, from], [host, BORROWED]);
  await runRestore(deployment, host, ['--from', BORROWED, ...args]);
  await removeCopy(deployment, host, BORROWED);
}

/** Gives all stopped hosts the data of one coordinator. The old data is moved aside. @throws CliError */
export async function restoreSurvivor(
  deployment: Deployment,
  survivor: WantedHost,
  hosts: readonly WantedHost[],
): Promise<void> {
  const args = ['coordinator', 'backup', '--config', `${ETC}/zoo.cfg`, '--out', SURVIVOR_FILE];
  const lines = `install -d -m 700 ${SURVIVOR}\n${runReeve(survivor, deployment.options.version, args)}`;
  await deployment.run(survivor, { purpose: "read the coordinator's data", lines, timeoutMs: COPY_MS_MAX });
  const others = hosts.filter(({ address }) => address !== survivor.address);
  // The survivor comes last, so that an interrupted run can start over from its data.
  for (const host of [...others, survivor]) {
    if (host !== survivor) await removeCopy(deployment, host, SURVIVOR);
    if (host !== survivor) await copyDirectory(deployment, [survivor, SURVIVOR], [host, SURVIVOR]);
    await runRestore(deployment, host, ['--from', SURVIVOR_FILE, '--force']);
    await removeCopy(deployment, host, SURVIVOR);
    await deployment.report(host.address, 'restored', `restored the data of ${survivor.address}`);
  }
}

/** Copies a directory between hosts, through this machine. The target must be empty or missing. */
export async function copyDirectory(
  deployment: Deployment,
  [source, from]: readonly [WantedHost, string],
  [target, to]: readonly [WantedHost, string],
): Promise<void> {
  await deployment.ssh.pipe([source.address, sendDirectory(from)], [target.address, receiveDirectory(to)]);
  await deployment.run(target, acceptDirectory(to));
}

async function runRestore(deployment: Deployment, host: WantedHost, args: readonly string[]): Promise<void> {
  const lines = runReeve(host, deployment.options.version, ['restore', '--config', `${ETC}/${SERVE_CONFIG}`, ...args]);
  await deployment.run(host, { purpose: 'restore the backup', lines, timeoutMs: COPY_MS_MAX });
}

async function removeCopy(deployment: Deployment, host: WantedHost, directory: string): Promise<void> {
  await deployment.run(host, { purpose: `delete ${directory}`, lines: `rm -rf ${directory}`, timeoutMs: COPY_MS_MAX });
}
