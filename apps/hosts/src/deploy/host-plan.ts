import { refusal } from '@reeve/command/cli-error';
import type { EnsembleView } from '@reeve/console/ensemble';
import { checksum, type DataPaths, ETC, type HostState } from './host-state.ts';

/** Running processes read these files again. Each group goes to all hosts in turn, so that each accepts the others' new secrets. */
export const RELOADED_GROUPS = [
  ['ca.pem', 'jaas.conf'],
  ['tls.pem', 'agent.pem'],
];
export const RELOADED = RELOADED_GROUPS.flat();

/** A host as the cluster's directory describes it. */
export interface WantedHost extends DataPaths {
  readonly address: string;
  readonly id: number;
  /** The contents of /etc/reeve, and the unit. */
  readonly files: ReadonlyMap<string, Buffer>;
  readonly history: 'sqlite' | 'postgres' | undefined;
  readonly healthUrl: string;
  /** The user of the servers. */
  readonly user: string;
  /** Its `name` defaults to the host name. */
  readonly agent: { readonly name: string | undefined; readonly user: string; readonly directory: string } | undefined;
  readonly backups: string | undefined;
}

export interface Host extends WantedHost {
  readonly state: HostState;
}

/** What the operator has allowed. */
export interface Permissions {
  readonly upgrade?: true | undefined;
  readonly overwrite?: true | undefined;
}

/** Lists the files that differ from those on the host. */
export function listChanged({ files, state }: Host): readonly string[] {
  return [...files].flatMap(([name, content]) => (state.files.get(name) === checksum(content) ? [] : name));
}

/** Lists the changed files whose version on the host did not come from `reeve cluster`. */
export function listEdited(host: Host): readonly string[] {
  const { files, installed } = host.state;
  return listChanged(host).filter((name) => files.has(name) && files.get(name) !== installed.get(name));
}

/** Lists the files that match the directory, but came another way: with the separate units, or as an edit on both sides. */
export function listUnrecorded({ files, state }: Host): readonly string[] {
  return [...files].flatMap(([name, content]) => {
    const sum = checksum(content);
    return state.files.get(name) === sum && state.installed.get(name) !== sum ? name : [];
  });
}

/** Identifies everything that takes effect only at a start. */
export function fingerprint({ files }: WantedHost, version: string): string {
  const fixed = [...files].filter(([name]) => !RELOADED.includes(name));
  return checksum([version, ...fixed.map(([name, content]) => `${name} ${checksum(content)}`).toSorted()].join('\n'));
}

export function isRunning({ state }: Host): boolean {
  return state.isActive || state.separateUnits.length > 0;
}

/** Whether the host has to start or restart. That stays so until it has been healthy, so a failed run can be repeated. */
export function needsStart(host: Host, version: string): boolean {
  const { isActive, started, version: current } = host.state;
  const hasOtherFiles = listChanged(host).some((name) => !RELOADED.includes(name));
  return !isActive || hasOtherFiles || current !== version || started !== fingerprint(host, version);
}

/** Refuses what would lose an edit or data, or change the version by accident. @throws CliError `refused` */
export function requireSafeInstall(
  hosts: readonly Host[],
  { directory, version, upgrade, overwrite }: Permissions & { readonly directory: string; readonly version: string },
): void {
  for (const host of hosts) {
    const { address, state } = host;
    const edited = listEdited(host);
    if (edited.length > 0 && !overwrite) {
      throw refusal(
        `${edited.join(', ')} ${edited.length === 1 ? 'was' : 'were'} edited on ${address}`,
        `Make the same edits in ${directory}/${address}, or pass --overwrite, which keeps a copy in ${ETC}/.edited.`,
      );
    }
    if (state.separateUnits.length > 0 && state.dropIns.length > 0 && !overwrite) {
      const advice = 'Repeat the settings that you need in /etc/systemd/system/reeve.service.d, and pass --overwrite.';
      throw refusal(`${state.dropIns.join(', ')} on ${address} would not apply to reeve.service`, advice);
    }
    if (state.version !== undefined && state.version !== version && !upgrade) {
      const advice = `Use the command of that version, or run "reeve cluster apply --upgrade" to install ${version}.`;
      throw refusal(`${address} has Reeve ${state.version}, but this command is ${version}`, advice);
    }
    // Only a major version raises the protocol number.
    if (state.major !== undefined && state.major !== Number.parseInt(version, 10) && isRunning(host)) {
      throw refusal(
        `${address} runs Reeve ${state.major}.x, which cannot share a cluster with ${version}`,
        'Take a backup, run "systemctl disable --now" for the units of Reeve on every host, and run the command again.',
      );
    }
    const twin = hosts.find((other) => other !== host && findAgentName(other) === findAgentName(host));
    if (twin !== undefined) {
      const advice = 'Only one of them would run fleet workers. Rename one, or set agent.host in its reeve.yaml.';
      throw refusal(`${address} and ${twin.address} have the same host name, ${findAgentName(host)}`, advice);
    }
  }
  requireOneDatabase(hosts);
}

function requireOneDatabase(hosts: readonly Host[]): void {
  const [wanted, second] = hosts.filter(({ history }) => history === 'sqlite');
  if (wanted === undefined) return;
  if (second !== undefined) {
    const advice = 'Set "history: false" on one of them, or give both the same PostgreSQL database.';
    throw refusal(`${wanted.address} and ${second.address} would each run history with SQLite`, advice);
  }
  const holder = hosts.find(({ state }) => state.hasHistory);
  if (holder === undefined || wanted.state.hasHistory) return;
  throw refusal(
    `The history database is on ${holder.address}, but the files run history on ${wanted.address}`,
    `Correct the files, or stop Reeve on ${holder.address} and move ${holder.historyDir}.`,
  );
}

export function findAgentName({ agent, state }: Host): string {
  return agent?.name ?? state.name;
}

/** Unhealthy hosts come first, so that repeating a bad change breaks no further host. The leader comes last. */
export function orderRestarts<T extends { readonly isHealthy: boolean; readonly isLeader: boolean }>(
  hosts: readonly T[],
): readonly T[] {
  const rank = ({ isHealthy, isLeader }: T) => Number(isHealthy) * 2 + Number(isLeader);
  return hosts.toSorted((a, b) => rank(a) - rank(b));
}

/** Refuses to stop a coordinator that the quorum needs. One or two members have no spare. @throws CliError `refused` */
export function requireSpareMember({ members, participants }: EnsembleView, address: string): void {
  const serving = members.filter(({ state, role }) => state === 'serving' && role !== 'observer');
  const all = participants?.all ?? members.length;
  const working = participants?.working ?? serving.length;
  if (!serving.some((member) => member.address === address) || working >= all || (working - 1) * 2 > all) return;
  throw refusal(
    `Stopping ${address} would lose the quorum: only ${working} of ${all} voting members are active`,
    'Repair or replace the failed members first. "reeve coordinator status" lists them.',
  );
}
