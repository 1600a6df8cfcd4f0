import { constants } from 'node:crypto';
import { unwatchFile, watchFile } from 'node:fs';
import { createSecureContext, createServer, type Server, type TlsOptions } from 'node:tls';
import { messageOf } from '@reeve/base';
import { type CertificateExpiry, findExpiry } from '@reeve/base/certificates';
import { readKeyPair, readTrusted } from './key-store.ts';
import type { TlsConfig } from './security-config.ts';
import { SecurityError } from './security-error.ts';

/** The polling interval. Polling by name also detects files that are replaced by a rename. */
const POLL_MS = 1_000;

/** Receives the outcome of each reload. */
export interface ReloadListener {
  reloaded(files: readonly string[]): void;
  /** The previous credentials stay in use. */
  unusable(reason: string): void;
}

/** A TLS key and certificates, which are reloaded when their files change. */
export class Credentials {
  options: TlsOptions;
  /** When the key store and the trust store expire. */
  certificates: readonly CertificateExpiry[];
  readonly #config: TlsConfig;
  readonly #listener: ReloadListener;
  readonly #files: readonly string[];
  readonly #servers: Server[] = [];
  readonly #changed = () => void this.#reload();

  private constructor(config: TlsConfig, options: TlsOptions, listener: ReloadListener) {
    this.options = options;
    this.certificates = listExpiries(config, options);
    this.#config = config;
    this.#listener = listener;
    this.#files = config.reload === 'never' ? [] : credentialFiles(config);
    for (const file of this.#files) watchFile(file, { interval: POLL_MS, persistent: false }, this.#changed);
  }

  /** @throws SecurityError */
  static async load(config: TlsConfig, listener: ReloadListener): Promise<Credentials> {
    return new Credentials(config, await readCredentials(config, Date.now()), listener);
  }

  /** Creates a TLS server that never listens. It is handed connections that were already accepted, and rejects no certificate. */
  createAcceptor(): Server {
    const { clientAuth, handshakeMs } = this.#config;
    const rules = { requestCert: clientAuth !== 'none', rejectUnauthorized: false, handshakeTimeout: handshakeMs };
    const server = createServer({ ...this.options, ...rules });
    this.#servers.push(server);
    return server;
  }

  /** Stops watching the files. */
  stop(): void {
    for (const file of this.#files) unwatchFile(file, this.#changed);
  }

  async #reload(): Promise<void> {
    try {
      this.options = await readCredentials(this.#config, Date.now());
      for (const server of this.#servers) server.setSecureContext(this.options);
      this.certificates = listExpiries(this.#config, this.options);
      this.#listener.reloaded(this.#files);
    } catch (error) {
      this.#listener.unusable(messageOf(error));
    }
  }
}

/**
 * Reads the key and certificates and builds the TLS options.
 *
 * Session resumption is disabled, so that every connection is verified against the current trust store.
 *
 * @throws SecurityError
 */
async function readCredentials(config: TlsConfig, nowMs: number): Promise<TlsOptions> {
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

function listExpiries({ keyStore, trustStore }: TlsConfig, { cert, ca }: TlsOptions): CertificateExpiry[] {
  const trusted = trustStore && findExpiry(trustStore.location, [ca].flat().join('\n'));
  return [findExpiry(keyStore.location, String(cert)), trusted].filter((expiry) => expiry !== undefined);
}

/** The files to watch for credential changes. */
function credentialFiles({ keyStore, trustStore }: TlsConfig): readonly string[] {
  const stores = trustStore === undefined ? [keyStore] : [keyStore, trustStore];
  const files = stores.flatMap(({ location, keyLocation, passwordPath }) => [location, keyLocation, passwordPath]);
  return files.filter((file) => file !== undefined);
}
