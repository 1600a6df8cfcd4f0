import { constants } from 'node:crypto';
import { createSecureContext, type TlsOptions } from 'node:tls';
import { messageOf } from '@reeve/base';
import { type CertificateExpiry, findExpiry } from '@reeve/base/certificates';
import { readKeyPair, readTrusted } from './key-store.ts';
import type { TlsConfig } from './security-config.ts';
import { SecurityError } from './security-error.ts';

/**
 * Reads the key and certificates and builds the TLS options.
 *
 * Session resumption is disabled, so that every connection is verified against the current trust store.
 *
 * @throws SecurityError
 */
export async function readCredentials(config: TlsConfig, nowMs: number): Promise<TlsOptions> {
  const { keyStore, trustStore, clientAuth, ciphers } = config;
  const pair = await readKeyPair(keyStore, nowMs);
  const trusted = clientAuth === 'none' || trustStore === undefined ? [] : await readTrusted(trustStore);
  const options: TlsOptions = {
    ...pair,
    ca: [...trusted],
    ...versions(config),
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
    ...(ciphers === undefined ? {} : { ciphers, honorCipherOrder: true }),
  };
  try {
    createSecureContext(options);
  } catch (error) {
    const { location } = keyStore;
    const facts = { code: 'key_store_unusable', setting: keyStore.setting, file: location } as const;
    throw new SecurityError({ ...facts, reason: messageOf(error) }, { cause: error });
  }
  return options;
}

/** Restricts the versions to those of the configured cipher suites. Node would otherwise still offer the other one. */
function versions({ versionMin, versionMax, ciphers }: TlsConfig): Pick<TlsOptions, 'minVersion' | 'maxVersion'> {
  const isNewer = ciphers?.split(':').map((name) => name.startsWith('TLS_')) ?? [true, false];
  return {
    minVersion: isNewer.includes(false) ? versionMin : 'TLSv1.3',
    maxVersion: isNewer.includes(true) ? versionMax : 'TLSv1.2',
  };
}

/** Returns when the key store and the trust store of loaded credentials expire. */
export function listExpiries({ keyStore, trustStore }: TlsConfig, { cert, ca }: TlsOptions): CertificateExpiry[] {
  const trusted = trustStore && findExpiry(trustStore.location, [ca].flat().join('\n'));
  return [findExpiry(keyStore.location, String(cert)), trusted].filter((expiry) => expiry !== undefined);
}

/** The files to watch for credential changes. */
export function credentialFiles({ keyStore, trustStore }: TlsConfig): readonly string[] {
  const stores = trustStore === undefined ? [keyStore] : [keyStore, trustStore];
  const files = stores.flatMap(({ location, keyLocation, passwordPath }) => [location, keyLocation, passwordPath]);
  return files.filter((file) => file !== undefined);
}
