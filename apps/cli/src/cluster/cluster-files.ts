import { randomBytes } from 'node:crypto';
import { ROLES, type Role } from '@reeve/access';
import { bracketIpv6 } from '@reeve/base';
import { createAuthority, issueCertificate } from './certificates.ts';

/** The TLS client port of the coordinators. */
const CLIENT_PORT = 2281;
const PASSWORD_BYTES = 16;
const HISTORY_TLS = '--cert-file /etc/reeve/tls.pem --key-file /etc/reeve/tls.pem';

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
  const passwords = new Map(ROLES.map((role) => [role, randomBytes(PASSWORD_BYTES).toString('hex')]));
  const login = (role: Role) => `REEVE_AUTH=sasl:${role}:${passwords.get(role)}\n`;
  const connect = hosts.map((host) => `${bracketIpv6(host)}:${CLIENT_PORT}`).join();
  const files = new Map<string, string>([
    ['ca.pem', authority.certificate],
    ['ca-key.pem', authority.key],
    ['roles.json', `${JSON.stringify(Object.fromEntries(ROLES.map((role) => [role, [`sasl:${role}`]])), null, 2)}\n`],
  ]);
  for (const role of ['operator', 'submitter', 'viewer'] as const) {
    const settings = { REEVE_CONNECT: connect, REEVE_TLS_CA: `${directory}/ca.pem` };
    files.set(`${role}.env`, `${settingLines(settings)}${login(role)}`);
  }
  const users = [...passwords].map(([role, password]) => ` user_${role}="${password}"`).join('');
  for (const [at, host] of hosts.entries()) {
    const { certificate, key } = await issueCertificate(host, authority);
    const own: Readonly<Record<string, string>> = {
      'ca.pem': authority.certificate,
      'tls.pem': `${key}${certificate}`,
      'jaas.conf': `Server { org.apache.zookeeper.server.auth.DigestLoginModule required${users}; };\n`,
      'zoo.cfg': zooCfg(hosts, host),
      myid: `${at + 1}\n`,
      'reeve.env': settingLines({ REEVE_CONNECT: connect, REEVE_TLS_CA: '/etc/reeve/ca.pem' }),
      'master.env': login('master'),
      'agent.env': login('worker'),
      'history.env': `${login('master')}${settingLines({ REEVE_HISTORY_OPTIONS: `--host ${host} ${HISTORY_TLS}` })}`,
    };
    for (const [name, text] of Object.entries(own)) files.set(`${host}/${name}`, text);
  }
  return files;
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
admin.enableServer=false
4lw.commands.whitelist=srvr,mntr
`;
}

function settingLines(settings: Readonly<Record<string, string>>): string {
  return Object.entries(settings)
    .map(
      ([name, value]) =>
        `${name}=${/^[\w@%+=:,./[\]-]*$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`}\n`,
    )
    .join('');
}
