import { dirname } from 'node:path/posix';
import { parseEnvFile } from '@reeve/command/input/env-file';
import { shellQuote } from '@reeve/command/output/format';
import { PUBLIC_FILE } from '../cluster-directory.ts';
import { AGENT_CERTIFICATE } from '../cluster-files.ts';
import { SERVE_CONFIG, SERVE_UNIT } from '../serve-files.ts';
import { type Host, listEdited, type WantedHost } from './host-plan.ts';
import { checksum, ETC, INSTALLED, NOT_DATA, STARTED, UNITS } from './host-state.ts';
import type { Script } from './ssh.ts';

const STAGING = '/etc/reeve.new';
const INSTALL_MS_MAX = 15 * 60_000;
/** For scripts whose time grows with the data. */
export const COPY_MS_MAX = 12 * 3_600_000;
/** Files that only the supervisor reads. */
const ROOT_ONLY = /\.(env|auth|token|url|yaml)$/;
const LOG_LINES = 15;
const NODE_MAJOR_MIN = 26;

/** Installs the version beside any others, and the users. A running service is not affected. */
export function installSoftware(version: string, tarball: Buffer): Script {
  const prefix = `/opt/reeve/${version}`;
  const file = `${prefix}.new/reeve-${version}.tgz`;
  const lines = `command -v npm >/dev/null || { echo "install Node.js ${NODE_MAJOR_MIN} or newer, with npm" >&2; exit 1; }
node -e 'process.exit(parseInt(process.versions.node) >= ${NODE_MAJOR_MIN} ? 0 : 1)' ||
  { echo "Node.js $(node --version) is too old; install ${NODE_MAJOR_MIN} or newer" >&2; exit 1; }
umask 022
if [ ! -d ${prefix} ]; then
  rm -rf ${prefix}.new
  mkdir -p ${prefix}.new
  ${print(tarball)} > ${file}
  npm install --prefix ${prefix}.new ${file}
  mv ${prefix}.new ${prefix}
fi
systemd-sysusers ${prefix}/node_modules/reeve/deploy/systemd/users.conf`;
  return { purpose: `install Reeve ${version}`, lines, timeoutMs: INSTALL_MS_MAX };
}

/** Runs the check of `reeve serve` on the new files, beside the ones in use. */
export function checkFiles(host: Host, version: string): Script {
  const lines = `trap 'rm -rf ${STAGING}' EXIT
rm -rf ${STAGING}
mkdir -m 700 ${STAGING}
[ ! -d ${ETC} ] || cp -r ${ETC}/. ${STAGING}
${[...host.files].map(([name, content]) => `${print(content)} > ${STAGING}/${shellQuote(name)}`).join('\n')}
${runReeve(host, version, ['serve', '--config', `${STAGING}/${SERVE_CONFIG}`, '--check'])}`;
  return { purpose: 'use the new files', lines };
}

/** Replaces each file atomically, and keeps a copy of those that were edited on the host. */
export function installFiles(host: Host, names: readonly string[]): Script {
  const edited = listEdited(host);
  const install = (name: string) => {
    const content = host.files.get(name) ?? Buffer.alloc(0);
    const path = shellQuote(`${name === SERVE_UNIT ? UNITS : ETC}/${name}`);
    const mode = PUBLIC_FILE.test(name) ? 644 : ROOT_ONLY.test(name) ? 600 : 640;
    const agentGroup = `"$(id -g ${shellQuote(host.agent?.user ?? host.user)})"`;
    const group = mode !== 640 ? 'root' : name === AGENT_CERTIFICATE ? agentGroup : 'reeve';
    return [
      ...(edited.includes(name) ? [`cp ${path} ${ETC}/.edited/${shellQuote(name)}.$(date +%s)`] : []),
      `${print(content)} > ${path}.new`,
      `chown root:${group} ${path}.new`,
      `chmod ${mode} ${path}.new`,
      `sync ${path}.new`,
      `mv ${path}.new ${path}`,
      record(host, name),
    ];
  };
  const prepare = ['umask 077', `install -d -m 755 ${ETC}`, `mkdir -p ${INSTALLED} ${ETC}/.edited`];
  return { purpose: 'install the files', lines: [...prepare, ...names.flatMap(install)].join('\n') };
}

/** Records files that the host has already, so that their next change is not taken for an edit on the host. */
export function recordFiles(host: Host, names: readonly string[]): Script {
  const lines = ['umask 077', `mkdir -p ${INSTALLED}`, ...names.map((name) => record(host, name))];
  return { purpose: 'record the files', lines: lines.join('\n') };
}

/** Selects the version, and creates the data directories. Restored files get the owner of their directory. */
export function prepareStart(host: WantedHost, version: string): Script {
  const { dataDir, id, user, agent } = host;
  const myid = shellQuote(`${dataDir}/myid`);
  const owned = (name: string) => `-o ${shellQuote(name)} -g "$(id -g ${shellQuote(name)})"`;
  const create = (directory: string, owner: string) =>
    `[ -d ${shellQuote(directory)} ] || install -d ${owned(owner)} -m 700 ${shellQuote(directory)}`;
  const lines = [
    'umask 022',
    `ln -sfn ${version} /opt/reeve/current`,
    create(dataDir, user),
    ...(host.history === 'sqlite' ? [create(host.historyDir, user)] : []),
    ...(agent === undefined ? [] : [create(agent.directory, agent.user)]),
    `[ -e ${myid} ] || install ${owned(user)} -m 644 ${ETC}/myid ${myid}`,
    `[ "$(cat ${myid})" -eq ${id} ] || { echo "its data belongs to member $(cat ${myid}), not ${id}" >&2; exit 1; }`,
    'systemctl daemon-reload',
  ];
  return { purpose: 'prepare the service', lines: lines.join('\n') };
}

export const READ_SERVICE: Script = {
  purpose: 'read the state of the service',
  lines: 'systemctl is-active reeve || true',
};

export const START: Script = { purpose: 'start the service', lines: 'systemctl enable reeve\nsystemctl start reeve' };

/** Stops the service, and disables any separate units. With `forGood`, it also stays off after a reboot. */
export function stopService({ state }: Pick<Host, 'state'>, { forGood = false } = {}): Script {
  const lines = state.separateUnits.map((unit) => `systemctl disable --now ${unit}`);
  if (state.files.has(SERVE_UNIT)) lines.push(`systemctl ${forGood ? 'disable --now' : 'stop'} reeve`);
  return { purpose: 'stop the service', lines: [`rm -f ${STARTED}`, ...lines].join('\n') };
}

export function recordStart(fingerprint: string): Script {
  return { purpose: 'record the start', lines: `umask 077; echo ${fingerprint} > ${STARTED}` };
}

export const READ_LOG: Script = {
  purpose: 'read the log',
  lines: `journalctl --unit reeve --lines ${LOG_LINES} --output cat --no-pager | cut -c -400`,
};

/** Moves the coordinator's data to a directory beside it. The data directory itself stays, because it may be a mount point. */
export function setDataAside({ dataDir, logDir }: WantedHost): Script {
  const move = (directory: string) => `aside=${shellQuote(directory)}.$(date +%s)
mkdir -m 700 "$aside"
find ${shellQuote(directory)}/ -mindepth 1 -maxdepth 1 ${NOT_DATA} -exec mv -t "$aside" {} +`;
  const lines = [...new Set([dataDir, logDir])].map(move).join('\n');
  return { purpose: "move the coordinator's data aside", lines, timeoutMs: COPY_MS_MAX };
}

/** Writes a directory to standard output. */
export function sendDirectory(directory: string): Script {
  return { purpose: `read ${directory}`, lines: `tar -c -C ${shellQuote(directory)} .`, timeoutMs: COPY_MS_MAX };
}

/** Unpacks standard input into `DIRECTORY.new`. It may be incomplete until the sender has succeeded too. */
export function receiveDirectory(directory: string): Script {
  const draft = shellQuote(`${directory}.new`);
  const lines = `rm -rf ${draft}; umask 022; mkdir -p ${draft}; chmod 700 ${draft}; tar -x -C ${draft}`;
  return { purpose: `write ${directory}`, lines, timeoutMs: COPY_MS_MAX };
}

/** Puts a received directory in place of an empty or missing one. */
export function acceptDirectory(directory: string): Script {
  const lines = `sync -f ${shellQuote(dirname(directory))}\nmv -T ${shellQuote(`${directory}.new`)} ${shellQuote(directory)}`;
  return { purpose: `write ${directory}`, lines };
}

/** Returns the lines that run a command of that version with the environment of the unit. */
export function runReeve({ address, files }: WantedHost, version: string, args: readonly string[]): string {
  const variables = parseEnvFile(String(files.get('serve.env') ?? ''), `${address}/serve.env`);
  const exports = variables.map(([name, value]) => `export ${name}=${shellQuote(value)}\n`).join('');
  return `${exports}/opt/reeve/${version}/node_modules/.bin/reeve ${args.map(shellQuote).join(' ')}`;
}

function record({ files }: Host, name: string): string {
  return `echo ${checksum(files.get(name) ?? '')} > ${INSTALLED}/${shellQuote(name)}`;
}

function print(content: Buffer): string {
  return `printf %s '${content.toString('base64')}' | base64 -d`;
}
