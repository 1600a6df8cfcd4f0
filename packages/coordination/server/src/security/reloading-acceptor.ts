import { type Logger, messageOf } from '@reeve/base';
import { credentialFiles, readCredentials } from './credentials.ts';
import { watchFiles } from './file-watch.ts';
import type { TlsConfig } from './security-config.ts';
import { TlsAcceptor, type TlsAcceptorOptions } from './tls-acceptor.ts';

interface OpenAcceptorOptions extends Pick<TlsAcceptorOptions, 'config' | 'throttledLog'> {
  readonly logger: Logger;
}

/** A `TlsAcceptor` that reloads its credentials. */
export interface ReloadingAcceptor {
  readonly acceptor: TlsAcceptor;
  /** Stops watching the credential files. */
  unwatch(): void;
}

/**
 * Loads the credentials, creates a `TlsAcceptor` and reloads it when the files change. If a reload fails, the error is
 * logged and the previous credentials stay in use.
 *
 * @throws SecurityError
 */
export async function openTlsAcceptor(
  { config, logger, throttledLog }: OpenAcceptorOptions,
  accept: ConstructorParameters<typeof TlsAcceptor>[1],
): Promise<ReloadingAcceptor> {
  const credentials = await readCredentials(config, Date.now());
  const acceptor = new TlsAcceptor({ config, credentials, throttledLog }, accept);
  if (config.reload === 'never') return { acceptor, unwatch() {} };
  const unwatch = watchFiles(credentialFiles(config), () => void renew(acceptor, config, logger));
  return { acceptor, unwatch };
}

async function renew(acceptor: TlsAcceptor, config: TlsConfig, logger: Logger): Promise<void> {
  try {
    acceptor.renew(await readCredentials(config, Date.now()));
    logger.info(
      { event: 'credentials_reloaded', files: credentialFiles(config) },
      'reloaded the TLS key and certificates',
    );
  } catch (error) {
    const message = 'cannot load the changed TLS key or certificates; keeping the previous ones';
    logger.error({ event: 'credentials_unusable', reason: messageOf(error) }, message);
  }
}
