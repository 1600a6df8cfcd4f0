import { z } from 'zod';
import { shellQuote } from '../../output/format.ts';
import { SERVE_CONFIG } from '../serve-files.ts';
import type { Deployment } from './deployment.ts';
import type { WantedHost } from './host-plan.ts';
import { acceptDirectory, COPY_MS_MAX, receiveDirectory, runReeve, sendDirectory } from './host-scripts.ts';
import { ETC } from './host-state.ts';

/** Holds backups from another host, until they are restored. */
const BORROWED = '/var/backups/reeve-borrowed';
const SURVIVOR = '/var/backups/reeve-survivor';
const SURVIVOR_FILE = `${SURVIVOR}/coordinator.backup`;

const Listed = z.object({ id: z.string(), state: z.string() });

/** A backup, and the hosts that can read it. A local directory has different backups on each host. */
export interface FoundBackup {
  readonly id: string;
  readonly from: string;
  readonly holders: readonly WantedHost[];
}

export interface BackupChoice {
  /** The default is the destination in the hosts' configuration. */
  readonly from?: string | undefined;
  /** The default is the newest complete backup. */
  readonly backup?: string | undefined;
}

/** Finds a backup among those that the hosts can read. @throws CliError if a destination cannot be listed */
export async function findBackup(
  deployment: Deployment,
  hosts: readonly WantedHost[],
  choice: BackupChoice = {},
): Promise<FoundBackup | undefined> {
  const found: { readonly host: WantedHost; readonly id: string; readonly from: string }[] = [];
  for (const host of hosts) {
    const from = choice.from ?? host.backups;
    if (from === undefined) continue;
    const skip = from.startsWith('/') ? `[ -d ${shellQuote(from)} ] || exit 0\n` : '';
    const list = runReeve(host, deployment.options.version, ['backup', 'list', '--from', from, '--json']);
    const output = await deployment.run(host, { purpose: 'list the backups', lines: skip + list });
    const listed = output.split('\n').flatMap((line) => (line === '' ? [] : Listed.parse(JSON.parse(line))));
    const matching = listed.filter(({ id, state }) =>
      choice.backup === undefined ? state === 'complete' : id === choice.backup,
    );
    found.push(...matching.map(({ id }) => ({ host, id, from })));
  }
  // An id starts with its time.
  const [newest] = found.toSorted((a, b) => (a.id < b.id ? 1 : -1));
  if (newest === undefined) return undefined;
  const holders = found.filter(({ id, from }) => id === newest.id && from === newest.from).map(({ host }) => host);
  return { id: newest.id, from: newest.from, holders };
}

/** Runs `reeve restore` on a stopped host. A host that cannot read the backup first gets a copy. @throws CliError */
export async function restoreBackup(
  deployment: Deployment,
  host: WantedHost,
  { id, from, holders, flags }: FoundBackup & { readonly flags: readonly string[] },
): Promise<void> {
  const [holder = host] = holders.some(({ address }) => address === host.address) ? [] : holders;
  if (holder === host) return runRestore(deployment, host, ['--from', from, '--backup', id, ...flags]);
  await removeCopy(deployment, host, BORROWED);
  await copyDirectory(deployment, [holder, from], [host, BORROWED]);
  await runRestore(deployment, host, ['--from', BORROWED, '--backup', id, ...flags]);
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
