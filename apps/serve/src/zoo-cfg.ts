import { bracketIpv6, MEBIBYTE, parseMebibytes } from '@reeve/base';
import { parseDuration } from '@reeve/command/input/duration';
import { isLoopback } from '@reeve/command/input/listen-host';
import type { TextOptions } from '@reeve/coordinator';
import type { ServeConfig } from './config/schema.ts';
import { locateData } from './data-layout.ts';
import { locateCoordinator, type Member } from './endpoints.ts';

type Settings = Readonly<Record<string, string | number | boolean | undefined>>;

/** What the supervisor, the master, history and the console need under load. */
const OTHER_COMPONENTS_MB = 256;
const PEER_PORT = 2888;
const ELECTION_PORT = 3888;

/** Translates the configuration into the lines of a zoo.cfg. */
export function generateZooCfg(config: ServeConfig, machineBytes: number): TextOptions {
  const machineMb = Math.floor(machineBytes / MEBIBYTE);
  const settings: Settings = {
    memoryLimitInMb: Math.max(machineMb - OTHER_COMPONENTS_MB, Math.floor(machineMb / 2)),
    // The defaults of `reeve up`.
    maxClientCnxns: 0,
    extendedTypesEnabled: true,
    'admin.enableServer': false,
    '4lw.commands.whitelist': isLoopback(locateCoordinator(config).host) ? '*' : 'srvr,mntr',
    ...deriveSettings(config),
    ...(config.coordinator || undefined)?.settings,
  };
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${escapeValue(String(value))}\n`);
  return { text: lines.join(''), name: 'coordinator', id: config.id, keyFile: config.tls?.key };
}

/** The zoo.cfg keys that follow from other keys of the configuration. */
export function deriveSettings(config: ServeConfig): Settings {
  const { members = [], roles, root } = config;
  const { logDir, memoryLimit, tick, jaas, superUser, ensembleSecretFile } = config.coordinator || {};
  const settings: Settings = {
    dataDir: locateData(config).dataDir,
    dataLogDir: logDir,
    memoryLimitInMb: memoryLimit && parseMebibytes(memoryLimit),
    tickTime: tick && parseDuration(tick),
    allowAnonymous: config.allowAnonymous ?? false,
    ...deriveListener(config),
    ...Object.fromEntries(members.map((member) => [`server.${member.id}`, formatMember(member)])),
    'reeve.ensembleSecretFile': ensembleSecretFile,
    // If everyone is an operator, the roles themselves give the root an open ACL.
    'reeve.requireAclAt': roles === undefined || roles.operator?.includes('world:anyone') ? undefined : root,
    ...(jaas !== undefined && {
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      'java.security.auth.login.config': jaas,
      sessionRequireClientSASLAuth: true,
    }),
    ...(superUser !== undefined && { superUser, reconfigEnabled: true }),
  };
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined));
}

function deriveListener(config: ServeConfig): Settings {
  const { host, port, certificate } = locateCoordinator(config);
  const address = host === '*' ? undefined : host;
  const { tls, members } = config;
  const peers = { quorumListenOnAllIPs: members !== undefined && host === '*' ? true : undefined };
  if (certificate === undefined) return { clientPort: port, clientPortAddress: address, ...peers };
  const stores = (prefix: string, ca: string | undefined) => ({
    [`${prefix}.keyStore.location`]: certificate.cert,
    [`${prefix}.keyStore.type`]: 'PEM',
    [`${prefix}.trustStore.location`]: ca,
    [`${prefix}.trustStore.type`]: ca && 'PEM',
  });
  return {
    ...peers,
    secureClientPort: port,
    secureClientPortAddress: address,
    'ssl.clientAuth': tls?.clientCertificates ? 'need' : 'none',
    ...stores('ssl', tls?.clientCertificates ? tls.ca : undefined),
    ...(members !== undefined && { sslQuorum: true, ...stores('ssl.quorum', tls?.ca) }),
  };
}

/** The address of a member, as in its `server.N` line. */
export function formatMember({ host, peerPort = PEER_PORT, electionPort = ELECTION_PORT, observer }: Member): string {
  return `${bracketIpv6(host)}:${peerPort}:${electionPort}${observer ? ':observer' : ''}`;
}

function escapeValue(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('\r', '\\r');
}
