import { CodedError, isLoopback } from '@reeve/base';
import { KNOWN_PASSWORD } from '@reeve/replica';
import type { CoordinatorConfig } from '../config/config.ts';
import type { EnsembleConfig } from '../peers/ensemble-config.ts';
import { parseMemberAddress } from '../peers/member-address.ts';

/** The four-letter words that show no client, session or path, and change nothing. They need no credential. */
export const STATISTICS_WORDS: ReadonlySet<string> = new Set([
  ...['cmpr', 'conf', 'dirs', 'gtmk', 'hash'],
  ...['isro', 'mntr', 'ruok', 'srvr', 'wchs'],
]);

/** Why any other word or admin command is refused. */
export const STATISTICS_ONLY = 'it has no login, and so requires allowAnonymous=true or --allow-anonymous';

const ANY_CREDENTIAL: ReadonlySet<string> = new Set([KNOWN_PASSWORD, 'digest', 'x509']);

/** The configuration would admit clients or members without authentication. */
class AccessError extends CodedError<{ readonly code: 'access_open' }> {}

/** Returns the schemes of which a client must prove one. Empty if it needs none. */
export function findRequiredSchemes({ allowAnonymous, identity }: CoordinatorConfig): ReadonlySet<string> {
  return allowAnonymous || identity.requiredSchemes.size > 0 ? identity.requiredSchemes : ANY_CREDENTIAL;
}

/** Whether the coordinator generates a credential, because the configuration names no users. */
export function hasOwnerCredential({ allowAnonymous, identity }: CoordinatorConfig): boolean {
  return !allowAnonymous && identity.jaas === undefined && identity.requiredSchemes.size === 0;
}

/**
 * Generated credentials reach only this machine. So a port that others can reach needs configured ones.
 *
 * @throws AccessError
 */
export function requireClosed(config: CoordinatorConfig): void {
  if (config.allowAnonymous) return;
  const { admin, ensemble, identity } = config;
  const clientHost = findUnguardedClientHost(config);
  const memberHost = ensemble && findUnguardedMemberHost(ensemble);
  const problems = [
    clientHost !== undefined &&
      `Refusing to accept clients on ${clientHost} without authentication. Define users with --jaas FILE ` +
        '(zoo.cfg: java.security.auth.login.config=FILE), or listen on 127.0.0.1 (zoo.cfg: clientPortAddress=127.0.0.1).',
    identity.requiredSchemes.has('ip') && 'Every client passes the scheme "ip". Remove it from enforce.auth.schemes.',
    memberHost !== undefined &&
      `Refusing to accept members on ${memberHost} without authentication. Add reeve.ensembleSecretFile=FILE, with ` +
        'the same output of "openssl rand -hex 32" on each member, or sslQuorum=true.',
    admin !== undefined &&
      !isLoopback(admin.host) &&
      `Refusing to serve admin commands on ${admin.host}: they have no login. Set admin.serverAddress=127.0.0.1.`,
  ].filter((problem) => problem !== false);
  if (problems.length === 0) return;
  const optOut = 'To admit everyone who can reach the ports, pass --allow-anonymous (zoo.cfg: allowAnonymous=true).';
  throw new AccessError({ code: 'access_open' }, [...problems, optOut].join('\n'));
}

function findUnguardedClientHost(config: CoordinatorConfig): string | undefined {
  const { host, port, secureHost, securePort, tls, portUnification, requireAclAt } = config;
  // With roles, the holders of digest passwords are admitted.
  if (!hasOwnerCredential(config) || requireAclAt !== undefined) return undefined;
  const hasCertificates = tls !== undefined && tls.clientAuth !== 'none';
  const unguarded = [
    ...(port === 'none' || (hasCertificates && portUnification === 'plain_and_tls') ? [] : [host]),
    ...(securePort === undefined || hasCertificates ? [] : [secureHost]),
  ];
  return unguarded.find((one) => !isLoopback(one));
}

function findUnguardedMemberHost({ security, listenOn, membership }: EnsembleConfig): string | undefined {
  if (security.secretFile !== undefined || security.tls !== undefined) return undefined;
  if (listenOn === 'every_address') return '*';
  return membership.members.map(({ place }) => parseMemberAddress(place)?.host ?? '').find((one) => !isLoopback(one));
}
