import type { Socket } from 'node:net';
import type { Logger } from '@reeve/base';
import { Admission } from './admission.ts';
import { ClientConnection } from './client-connection.ts';
import type { CoordinatorConfig } from './config/config.ts';
import { type Accepted, Listener, type ListenerOptions } from './listener.ts';
import type { Member } from './member.ts';
import { RateLimitedLog } from './rate-limited-log.ts';
import { openTlsAcceptor } from './security/tls-acceptor.ts';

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
 * @throws SecurityError or ListenError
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
  try {
    const acceptSecure = (socket: Socket, x509: string | undefined) => accept({ socket, x509 });
    const acceptor =
      config.tls && (await openTlsAcceptor({ config: config.tls, logger, throttledLog, accept: acceptSecure }));
    const listener = new Listener({ config, throttledLog, admission, acceptor, accept, onBound });
    member.acceptor = acceptor;
    member.ports = await listener.listen();
    return { close: () => listener.stop() };
  } catch (error) {
    await member.stop();
    throw error;
  }
}
