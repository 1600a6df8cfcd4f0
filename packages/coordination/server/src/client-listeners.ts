import type { Logger } from '@reeve/base';
import { Admission } from './admission.ts';
import { ClientConnection } from './client-connection.ts';
import type { CoordinatorConfig } from './config/config.ts';
import { type Accepted, Listener, type ListenerOptions } from './listener.ts';
import type { Member } from './member.ts';
import { RateLimitedLog } from './rate-limited-log.ts';
import { openTlsAcceptor, type ReloadingAcceptor } from './security/reloading-acceptor.ts';

/** The open client ports. */
export interface ClientListeners {
  /** Stops accepting connections. Existing ones stay open. */
  close(): void;
}

export interface ClientListenerOptions extends Pick<ListenerOptions, 'onBound'> {
  readonly config: CoordinatorConfig;
  readonly logger: Logger;
  readonly member: Member;
}

/**
 * Starts accepting clients. On failure, stops the member.
 *
 * @throws SecurityError or ServerError
 */
export async function openClientListeners(options: ClientListenerOptions): Promise<ClientListeners> {
  const { config, logger, member, onBound } = options;
  let lastId = 0;
  const accept = (client: Accepted) => {
    lastId += 1;
    member.add(new ClientConnection(lastId, client, member));
  };
  const throttledLog = new RateLimitedLog(logger);
  const admission = new Admission({ config, throttledLog, totals: member.totals });
  let secure: ReloadingAcceptor | undefined;
  try {
    const tls = config.tls && { config: config.tls, logger, throttledLog };
    secure = tls && (await openTlsAcceptor(tls, (socket, x509) => accept({ socket, x509 })));
    const listener = new Listener({ config, throttledLog, admission, acceptor: secure?.acceptor, accept, onBound });
    member.acceptor = secure?.acceptor;
    member.ports = await listener.listen();
    return {
      close() {
        secure?.unwatch();
        listener.stop();
      },
    };
  } catch (error) {
    secure?.unwatch();
    await member.stop();
    throw error;
  }
}
