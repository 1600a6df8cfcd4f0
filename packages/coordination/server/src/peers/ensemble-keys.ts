import { ZAB_DEFAULTS } from '@reeve/zab';
import { choice, integer, type KeyValues, key, oneOf, text, trueOrFalse } from '../config/key-spec.ts';
import { HANDSHAKE_DEFAULTS, type StoreConfig } from '../security/security-config.ts';
import { type StoreValues, securityKeys, storeConfig, versionRange } from '../security/security-keys.ts';
import type { EnsembleConfig, PeerTlsConfig } from './ensemble-config.ts';
import { isNetwork } from './member-allowlist.ts';

const INT_MAX = 0x7fffffff;
/** Matches a host name, but not a malformed IP address. */
const HOST = /^(?=.*[a-z])[\w.-]+$/i;
const ticks = integer('ticks', 1, INT_MAX);

/** The ensemble keys of zoo.cfg, other than `server.N`. */
export const ensembleKeys = {
  initLimit: ticks,
  syncLimit: ticks,
  electionAlg: oneOf(['3'], 'must be 3, the only supported election algorithm'),
  leaderServes: choice('yes', 'no'),
  peerType: oneOf(['participant', 'observer'], 'must be participant or observer'),
  standaloneEnabled: trueOrFalse,
  quorumListenOnAllIPs: trueOrFalse,
  cnxTimeout: integer('milliseconds (-1: the default)', -1, INT_MAX),
  dynamicConfigFile: text('must be the path of the file with the server.N lines'),
  'readonlymode.enabled': trueOrFalse,
  'reeve.ensembleSecretFile': text('must be the path of the file with the shared secret'),
  'reeve.peerAddresses': key((value) => {
    const places = value.split(',').map((place) => place.trim());
    return places.every((place) => place === '*' || isNetwork(place) || HOST.test(place)) ? places : undefined;
  }, 'must be a comma-separated list of addresses, host names and networks such as 10.0.0.0/8, or * for any'),
  sslQuorum: trueOrFalse,
  sslQuorumReloadCertFiles: trueOrFalse,
  portUnification: trueOrFalse,
  'ssl.quorum.keyStore.location': text("must be the path of this member's private key and certificate"),
  'ssl.quorum.keyStore.password': securityKeys['ssl.keyStore.password'],
  'ssl.quorum.keyStore.passwordPath': securityKeys['ssl.keyStore.passwordPath'],
  'ssl.quorum.keyStore.type': securityKeys['ssl.keyStore.type'],
  'ssl.quorum.trustStore.location': text('must be the path of the CA certificates for verifying members'),
  'ssl.quorum.trustStore.password': securityKeys['ssl.trustStore.password'],
  'ssl.quorum.trustStore.passwordPath': securityKeys['ssl.trustStore.passwordPath'],
  'ssl.quorum.trustStore.type': securityKeys['ssl.trustStore.type'],
  'ssl.quorum.protocol': securityKeys['ssl.protocol'],
  'ssl.quorum.enabledProtocols': securityKeys['ssl.enabledProtocols'],
  'ssl.quorum.ciphersuites': securityKeys['ssl.ciphersuites'],
  'ssl.quorum.hostnameVerification': trueOrFalse,
  'ssl.quorum.clientAuth': oneOf(['need'], 'must be need: members always use mutual TLS'),
  'ssl.quorum.crl': securityKeys['ssl.crl'],
  'ssl.quorum.ocsp': securityKeys['ssl.ocsp'],
  'ssl.quorum.context.supplier.class': securityKeys['ssl.context.supplier.class'],
  'quorum.auth.enableSasl': trueOrFalse,
} as const;

export type EnsembleValues = KeyValues<typeof ensembleKeys> & StoreValues & { readonly tickTime?: number };

const DEFAULTS = { initTicks: 10, syncTicks: 5, tickMs: 2_000, connectTimeoutMs: 5_000 } as const;

/** Builds the ensemble settings that do not depend on the membership. */
export function ensembleRules(values: EnsembleValues): Omit<EnsembleConfig, 'id' | 'membership'> {
  const tickMs = values.tickTime ?? DEFAULTS.tickMs;
  const connectTimeoutMs = values.cnxTimeout ?? 0;
  const syncTimeoutMs = (values.syncLimit ?? DEFAULTS.syncTicks) * tickMs;
  // At least one tick, so that a longer `tickTime` also tolerates longer pauses.
  const leaderTimeoutMs = Math.min(syncTimeoutMs, Math.max(ZAB_DEFAULTS.leaderTimeoutMs, tickMs));
  return {
    listenOn: values.quorumListenOnAllIPs === 'yes' ? 'every_address' : 'own_address',
    initTimeoutMs: (values.initLimit ?? DEFAULTS.initTicks) * tickMs,
    syncTimeoutMs,
    leaderTimeoutMs: values.syncLimit === undefined ? leaderTimeoutMs : syncTimeoutMs,
    connectTimeoutMs: connectTimeoutMs > 0 ? connectTimeoutMs : DEFAULTS.connectTimeoutMs,
    security: { secretFile: values['reeve.ensembleSecretFile'], tls: peerTls(values) },
    peerAddresses: values['reeve.peerAddresses'] ?? [],
    leaderServes: values.leaderServes === 'no' ? 'members_only' : 'clients',
    readOnlyMode: values['readonlymode.enabled'] === 'yes' ? 'enabled' : 'disabled',
    dynamicConfigFile: values.dynamicConfigFile,
  };
}

function peerTls(values: EnsembleValues): PeerTlsConfig | undefined {
  if (values.sslQuorum !== 'yes') return undefined;
  return {
    keyStore: storeConfig('ssl.quorum.keyStore', values) as StoreConfig,
    trustStore: storeConfig('ssl.quorum.trustStore', values),
    clientAuth: 'need',
    ...versionRange(values['ssl.quorum.enabledProtocols'], values['ssl.quorum.protocol']),
    ciphers: values['ssl.quorum.ciphersuites'],
    ...HANDSHAKE_DEFAULTS,
    reload: values.sslQuorumReloadCertFiles === 'no' ? 'never' : 'on_change',
    hostNames: values['ssl.quorum.hostnameVerification'] === 'no' ? 'ignored' : 'checked',
  };
}
