import { randomBytes } from 'node:crypto';
import { ROLES } from '@reeve/access';
import { bracketIpv6 } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { parseEnvFile } from '@reeve/command/input/env-file';
import { type Certificate, createAuthority, issueAgentCertificate, issueCertificate } from './certificates.ts';

/** The TLS client port of the coordinators. */
const CLIENT_PORT = 2281;
const PASSWORD_BYTES = 16;
const HISTORY_TLS = '--cert-file /etc/reeve/tls.pem --key-file /etc/reeve/tls.pem';

/** The key and certificate with which a host's agent and workers serve releases and logs. */
export const AGENT_CERTIFICATE = 'agent.pem';
export const AGENT_CERTIFICATE_LINE = `REEVE_LISTEN_CERT=/etc/reeve/${AGENT_CERTIFICATE}\n`;

/** The SASL users: one for each role, and the super user, who can change the members of the ensemble. */
export const USERS = [...ROLES, 'super'] as const;

/** Workers submit the children of their handlers and the steps of workflows. */
export const DEFAULT_ROLES: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(ROLES.map((role) => [role, [`sasl:${role}`]])),
  submitter: ['sasl:submitter', 'sasl:worker'],
};

/** The settings that `reeve coordinator members` needs. */
export const MEMBERSHIP_SETTINGS = ['reconfigEnabled=true', 'superUser=super'];

/** Lies beside the directories of the hosts. No host name has an underscore. */
export const PROMETHEUS_DIR = 'prometheus_config';

/** File contents by path, relative to the output directory. */
export type ClusterFiles = ReadonlyMap<string, string>;

/**
 * Generates the files for a secured cluster: certificates, credentials for each role, and service settings. Each host's
 * directory is meant to be copied to its /etc/reeve.
 *
 * @param directory where the files will be written; the client settings refer to it
 */
export async function clusterFiles(hosts: readonly string[], directory: string): Promise<ClusterFiles> {
  const authority = await createAuthority('Reeve');
  const passwords = new Map(USERS.map((user) => [user, createPassword()]));
  const login = (user: (typeof USERS)[number]) => `REEVE_AUTH=sasl:${user}:${passwords.get(user)}\n`;
  const connect = hosts.map((host) => `${bracketIpv6(host)}:${CLIENT_PORT}`).join();
  const files = new Map<string, string>([
    ['ca.pem', authority.certificate],
    ['ca-key.pem', authority.key],
    ['roles.json', `${JSON.stringify(DEFAULT_ROLES, null, 2)}\n`],
    ['super.auth', `sasl:super:${passwords.get('super')}\n`],
  ]);
  for (const role of ['operator', 'submitter', 'viewer'] as const) {
    const settings = { REEVE_CONNECT: connect, REEVE_TLS_CA: `${directory}/ca.pem` };
    files.set(`${role}.env`, `${settingLines(settings)}${login(role)}`);
  }
  const users = [...passwords].map(([user, password]) => ` user_${user}="${password}"`).join('');
  for (const [at, host] of hosts.entries()) {
    const own: Readonly<Record<string, string>> = {
      'ca.pem': authority.certificate,
      'tls.pem': await createKeyStore(host, authority),
      [AGENT_CERTIFICATE]: await createAgentKeyStore(authority),
      'jaas.conf': `Server { org.apache.zookeeper.server.auth.DigestLoginModule required${users}; };\n`,
      'zoo.cfg': zooCfg(hosts, host),
      myid: `${at + 1}\n`,
      'reeve.env': settingLines({ REEVE_CONNECT: connect, REEVE_TLS_CA: '/etc/reeve/ca.pem' }),
      'master.env': login('master'),
      'agent.env': login('worker') + AGENT_CERTIFICATE_LINE,
      'history.env': `${login('master')}${settingLines({ REEVE_HISTORY_OPTIONS: `--host ${host} ${HISTORY_TLS}` })}`,
    };
    for (const [name, text] of Object.entries(own)) files.set(`${host}/${name}`, text);
  }
  return files;
}

/** Lists the hosts that have a directory. */
export function listHosts(files: ClusterFiles): readonly string[] {
  return [...files.keys()].flatMap((path) => /^(.+)\/myid$/.exec(path)?.[1] ?? []);
}

/** Returns the files, with `edit` applied to those whose path matches. */
export function editFiles(files: ClusterFiles, paths: RegExp, edit: (text: string) => string): Map<string, string> {
  return new Map([...files].map(([path, text]) => [path, paths.test(path) ? edit(text) : text]));
}

/** Returns the credentials in an environment file. @throws CliError `usage` */
export function findLogin(files: ClusterFiles, path: string): string {
  const login = new Map(parseEnvFile(files.get(path) ?? '', path)).get('REEVE_AUTH');
  if (login) return login;
  throw usageError(`${path} has no REEVE_AUTH`, 'Add REEVE_AUTH=sasl:USER:PASSWORD, as in jaas.conf.');
}

export function createPassword(): string {
  return randomBytes(PASSWORD_BYTES).toString('hex');
}

/** Returns a new key and its certificate, in one PEM file. */
export async function createKeyStore(host: string, authority: Certificate): Promise<string> {
  const { certificate, key } = await issueCertificate(host, authority);
  return `${key}${certificate}`;
}

export async function createAgentKeyStore(authority: Certificate): Promise<string> {
  const { certificate, key } = await issueAgentCertificate(authority);
  return `${key}${certificate}`;
}

function zooCfg(hosts: readonly string[], own: string): string {
  return `dataDir=/var/lib/reeve
${hosts.map((host, at) => `server.${at + 1}=${bracketIpv6(host)}:2888:3888`).join('\n')}
sslQuorum=true
ssl.quorum.keyStore.location=/etc/reeve/tls.pem
ssl.quorum.trustStore.location=/etc/reeve/ca.pem
secureClientPort=${CLIENT_PORT}
secureClientPortAddress=${own}
ssl.keyStore.location=/etc/reeve/tls.pem
ssl.clientAuth=none
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
java.security.auth.login.config=/etc/reeve/jaas.conf
sessionRequireClientSASLAuth=true
reeve.requireAclAt=/reeve
${MEMBERSHIP_SETTINGS.join('\n')}
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=srvr,mntr
`;
}

/** Formats variables for both systemd and a shell. */
export function settingLines(settings: Readonly<Record<string, string>>): string {
  return Object.entries(settings)
    .map(
      ([name, value]) =>
        `${name}=${/^[\w@%+=:,./[\]-]*$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`}\n`,
    )
    .join('');
}
