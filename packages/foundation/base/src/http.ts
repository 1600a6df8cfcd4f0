import { timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import type { Server } from 'node:http';
import type { Server as TlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { withTimeout } from './async/async.ts';

/** Starts a server, and returns its port. The host `*` means all interfaces, and the port 0 any free one. */
export async function listenOn(
  server: Server,
  { host, port }: { readonly host: string; readonly port: number },
): Promise<number> {
  await once(server.listen({ port, ...(host !== '*' && { host }) }), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Stops listening, gives the requests in flight `drainMs` to finish, and then closes their connections. */
export async function closeServer(server: Server, drainMs: number): Promise<void> {
  await withTimeout(new Promise((resolve) => server.close(resolve)), drainMs);
  server.closeAllConnections();
}

type Pem = string | Uint8Array | undefined;

interface FollowOptions {
  /** A certificate chain and its private key. Read for each connection, so getters can supply new ones. */
  readonly certificate: { readonly cert?: Pem; readonly key?: Pem };
  readonly onReloaded: () => void;
  /** The previous certificate stays in use. */
  readonly onUnusable: (error: unknown) => void;
}

/**
 * Installs a certificate, and replaces it before the first handshake that follows a change.
 *
 * @throws the error of `setSecureContext` if the first certificate is unusable
 */
export function followCertificate(
  server: TlsServer,
  { certificate, onReloaded, onUnusable }: FollowOptions,
): TlsServer {
  const read = () => ({ cert: Buffer.from(certificate.cert ?? ''), key: Buffer.from(certificate.key ?? '') });
  let seen = read();
  server.setSecureContext(seen);
  return server.prependListener('connection', () => {
    const current = read();
    if (current.cert.equals(seen.cert) && current.key.equals(seen.key)) return;
    seen = current;
    try {
      server.setSecureContext(current);
      onReloaded();
    } catch (error) {
      onUnusable(error);
    }
  });
}

/** Compares a credential in a time that reveals only its length. */
export function isSameSecret(given: string, wanted: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(wanted)];
  return a.length === b.length && timingSafeEqual(a, b);
}
