import type { GivenConfig } from '../config/config.ts';
import { type ConfigProblem, missingKey } from '../config/config-error.ts';
import {
  anything,
  integer,
  type KeyValues,
  key,
  list,
  oneOf,
  ownAddress,
  text,
  trueOrFalse,
} from '../config/key-spec.ts';
import { cipherName } from './cipher-names.ts';
import {
  HANDSHAKE_DEFAULTS,
  type IdentityConfig,
  type StoreConfig,
  type StoreKey,
  type TlsConfig,
} from './security-config.ts';

const port = integer('', 0, 65_535);
const PROTOCOLS = ['TLSv1.2', 'TLSv1.3'] as const;
const storeTypes = oneOf(
  ['PEM', 'PKCS12'],
  'must be PEM or PKCS12; convert a JKS key store with "keytool -importkeystore -deststoretype PKCS12"',
);
const unsupported = (what: string) => oneOf(['false'], `must be false: ${what} is not supported`);
const words = list('').read;

function ciphers(text: string): string | undefined {
  const names = (words(text) ?? []).map(cipherName);
  return names.includes(undefined) ? undefined : names.join(':');
}

function versions(text: string): readonly (typeof PROTOCOLS)[number][] | undefined {
  const named = words(text) ?? [];
  const known = PROTOCOLS.filter((version) => named.includes(version));
  return known.length === new Set(named).size ? known : undefined;
}

/** The zoo.cfg keys for TLS and client authentication. */
export const securityKeys = {
  allowAnonymous: trueOrFalse,
  secureClientPort: port,
  secureClientPortAddress: ownAddress,
  'client.portUnification': trueOrFalse,
  'client.certReload': trueOrFalse,
  'ssl.keyStore.location': text("must be the path of this server's private key and certificate"),
  'ssl.keyStore.password': anything('must be the key store password'),
  'ssl.keyStore.passwordPath': text('must be the path of a file with the key store password'),
  'ssl.keyStore.type': storeTypes,
  'ssl.trustStore.location': text('must be the path of the CA certificates for verifying clients'),
  'ssl.trustStore.password': anything('must be the trust store password'),
  'ssl.trustStore.passwordPath': text('must be the path of a file with the trust store password'),
  'ssl.trustStore.type': storeTypes,
  'ssl.clientAuth': oneOf(['need', 'want', 'none'], 'must be need, want or none'),
  'ssl.protocol': oneOf(['TLS', ...PROTOCOLS], `must be TLS or one of ${PROTOCOLS.join(', ')}`),
  'ssl.enabledProtocols': key(versions, `must be one or more of ${PROTOCOLS.join(', ')}`),
  'ssl.ciphersuites': key(ciphers, 'must be a comma-separated list of cipher suites that OpenSSL supports'),
  'ssl.handshakeDetectionTimeoutMillis': integer('milliseconds', 1, 0x7fffffff),
  'ssl.authProvider': oneOf(['x509'], 'must be x509, the only supported provider'),
  'ssl.crl': unsupported('CRL checking'),
  'ssl.ocsp': unsupported('OCSP checking'),
  'ssl.context.supplier.class': key(() => undefined, 'Java classes are not supported; remove this line'),
  'netty.server.outstandingHandshake.limit': integer('handshakes (-1: the default)', -1),
  'X509AuthenticationProvider.superUser': text('must be the subject of a certificate, such as CN=admin'),
  'SASLAuthenticationProvider.superPassword': text('must be a password'),
  'java.security.auth.login.config': text('must be the path of a JAAS file'),
  'sasl.serverconfig': text('must be a section name in the JAAS file'),
  allowSaslFailedClients: trueOrFalse,
  sessionRequireClientSASLAuth: trueOrFalse,
  'enforce.auth.enabled': trueOrFalse,
  'enforce.auth.schemes': list('must be a comma-separated list of authentication schemes'),
} as const;

type SecurityValues = KeyValues<typeof securityKeys>;

/** Collects the values of the keys with an arbitrary suffix, such as `authProvider.1` and `superUser.x`. */
export class PrefixedKeys {
  readonly providers = new Set<string>();
  readonly superUsers = new Set<string>();

  /**
   * Records a setting. Returns a description of the valid values if it is invalid, or `none_of_these` for other keys.
   */
  take(name: string, value: string): 'taken' | 'none_of_these' | { readonly allowed: string } {
    if (/^(ssl\.quorum|quorum\.(auth|cnxn))\./.test(name)) return 'taken';
    if (/^superUser(\.|$)/.test(name)) {
      this.superUsers.add(value);
      return 'taken';
    }
    if (!name.startsWith('authProvider.')) return 'none_of_these';
    const [, scheme] = PROVIDER.exec(value) ?? [];
    if (scheme === undefined) return { allowed: PROVIDER_ALLOWED };
    this.providers.add(scheme.toLowerCase());
    return 'taken';
  }
}

const PROVIDER = /^org\.apache\.zookeeper\.server\.auth\.(SASL|X509|Digest|IP)AuthenticationProvider$/;
const PROVIDER_ALLOWED =
  'must be SASLAuthenticationProvider, X509AuthenticationProvider, DigestAuthenticationProvider or IPAuthenticationProvider in org.apache.zookeeper.server.auth';

export function securitySettings(values: SecurityValues, open: PrefixedKeys): Omit<GivenConfig, 'dataDirectory'> {
  const unified = values['client.portUnification'] === 'yes';
  const isSecure = values.secureClientPort !== undefined || unified;
  return {
    allowAnonymous: values.allowAnonymous === 'yes',
    securePort: values.secureClientPort,
    secureHost: values.secureClientPort === undefined ? undefined : (values.secureClientPortAddress ?? '*'),
    portUnification: unified ? 'plain_and_tls' : 'plain',
    tls: isSecure ? tlsConfig(values) : undefined,
    identity: identityConfig(values, { isSecure, open }),
  };
}

/** Checks a set of individually valid security keys for missing or conflicting settings. */
export function securityProblems(values: SecurityValues, open: PrefixedKeys): readonly ConfigProblem[] {
  const isSecure = values.secureClientPort !== undefined || values['client.portUnification'] === 'yes';
  const asksForCertificates = isSecure && values['ssl.clientAuth'] !== 'none';
  const requirements: (readonly [key: keyof typeof securityKeys, when: boolean, allowed: string])[] = [
    ['secureClientPort', values.secureClientPortAddress !== undefined, 'required by secureClientPortAddress'],
    ['ssl.keyStore.location', isSecure, securityKeys['ssl.keyStore.location'].allowed],
    [
      'ssl.trustStore.location',
      asksForCertificates,
      'required to verify client certificates; set it, or set ssl.clientAuth=none',
    ],
    ['enforce.auth.schemes', values['enforce.auth.enabled'] === 'yes', 'required by enforce.auth.enabled=true'],
  ];
  const missing = requirements.filter(([name, when]) => when && values[name] === undefined);
  return [
    ...missing.map(([name, , allowed]) => missingKey(name, allowed)),
    ...schemeProblems(values, identityConfig(values, { isSecure, open })),
  ];
}

/** Warns if the required schemes would lock out every client. */
export function identityWarning(
  { requiredSchemes, jaas }: IdentityConfig,
  superDigest: string | undefined,
): string | undefined {
  const isByDigest = requiredSchemes.size === 1 && requiredSchemes.has('digest');
  if (!isByDigest || jaas !== undefined || superDigest !== undefined) return undefined;
  return 'all clients will be rejected: digest authentication is required, but no superDigest or JAAS file defines valid credentials';
}

function schemeProblems(
  values: SecurityValues,
  { requiredSchemes, ...identity }: IdentityConfig,
): readonly ConfigProblem[] {
  const offered = ['digest', 'ip', ...(['x509', 'sasl'] as const).filter((scheme) => identity[scheme] === 'accepted')];
  const absent = [...requiredSchemes].filter((scheme) => !offered.includes(scheme));
  const bySasl = values.sessionRequireClientSASLAuth === 'yes';
  return absent.map((scheme) => ({
    key: bySasl ? 'sessionRequireClientSASLAuth' : 'enforce.auth.schemes',
    value: bySasl ? 'true' : scheme,
    line: 0,
    allowed: `the ${scheme} scheme is not enabled; add its authProvider.N, or require one of ${offered.join(', ')}`,
  }));
}

function tlsConfig(values: SecurityValues): TlsConfig {
  const limit = values['netty.server.outstandingHandshake.limit'] ?? -1;
  return {
    keyStore: storeConfig('ssl.keyStore', values) as StoreConfig,
    trustStore: storeConfig('ssl.trustStore', values),
    clientAuth: values['ssl.clientAuth'] ?? 'need',
    ...versionRange(values['ssl.enabledProtocols'], values['ssl.protocol']),
    ciphers: values['ssl.ciphersuites'],
    handshakeMs: values['ssl.handshakeDetectionTimeoutMillis'] ?? HANDSHAKE_DEFAULTS.handshakeMs,
    handshakesMax: limit > 0 ? limit : HANDSHAKE_DEFAULTS.handshakesMax,
    reload: values['client.certReload'] === 'no' ? 'never' : 'on_change',
  };
}

type Version = (typeof PROTOCOLS)[number];

/** The enabled TLS versions. Without an explicit list, `protocol` is the highest version, as in Java. */
export function versionRange(
  enabled: readonly Version[] | undefined,
  protocol: Version | 'TLS' | undefined,
): Pick<TlsConfig, 'versionMin' | 'versionMax'> {
  const versions = enabled ?? (protocol === 'TLSv1.2' ? [protocol] : PROTOCOLS);
  return {
    versionMin: versions.includes('TLSv1.2') ? 'TLSv1.2' : 'TLSv1.3',
    versionMax: versions.includes('TLSv1.3') ? 'TLSv1.3' : 'TLSv1.2',
  };
}

export type StoreValues = {
  readonly [K in `${StoreKey}.${'location' | 'password' | 'passwordPath'}`]?: string;
} & { readonly [K in `${StoreKey}.type`]?: 'PEM' | 'PKCS12' };

/** Builds the settings of a key store or trust store, if its location is set. */
export function storeConfig(store: StoreKey, values: StoreValues): StoreConfig | undefined {
  const location = values[`${store}.location`];
  if (location === undefined) return undefined;
  const password = values[`${store}.password`] ?? '';
  const passwordPath = values[`${store}.passwordPath`];
  return { setting: `${store}.location`, location, password, type: values[`${store}.type`], passwordPath };
}

function identityConfig(
  values: SecurityValues,
  { isSecure, open }: { readonly isSecure: boolean; readonly open: PrefixedKeys },
): IdentityConfig {
  const { providers, superUsers } = open;
  const file = values['java.security.auth.login.config'];
  const superPassword = values['SASLAuthenticationProvider.superPassword'];
  const section = values['sasl.serverconfig'] ?? 'Server';
  return {
    x509: isSecure || providers.has('x509') ? 'accepted' : 'refused',
    x509SuperUser: values['X509AuthenticationProvider.superUser'],
    sasl: providers.has('sasl') ? 'accepted' : 'refused',
    saslSuperUsers: superUsers,
    jaas: file === undefined ? undefined : { file, section, superPassword },
    saslFailed: values.allowSaslFailedClients === 'yes' ? 'stay' : 'close',
    requiredSchemes: new Set(requiredSchemes(values)),
  };
}

function requiredSchemes(values: SecurityValues): readonly string[] {
  if (values.sessionRequireClientSASLAuth === 'yes') return ['sasl'];
  return values['enforce.auth.enabled'] === 'yes' ? (values['enforce.auth.schemes'] ?? []) : [];
}
