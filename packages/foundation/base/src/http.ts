import { timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import type { Server } from 'node:http';
import type { Server as TlsServer } from 'node:https';
import type { AddressInfo, Server as TcpServer } from 'node:net';
import { withTimeout } from './async/async.ts';
import { CodedError, codeOf, messageOf } from './errors.ts';

/** Where a server listens. */
export interface ListenAddress {
  /** `*` means all interfaces. */
  readonly host: string;
  /** 0 means any free port. */
  readonly port: number;
  /** The names of the host and port settings, for error messages. */
  readonly settings: { readonly host: string; readonly port: string };
}

interface ListenFacts {
  readonly code: 'port_in_use' | 'port_forbidden' | 'address_unknown' | 'cannot_listen';
  readonly host: string;
  readonly port: number;
}

/** A server cannot listen on its address. */
export class ListenError extends CodedError<ListenFacts> {
  /** @param cause the error of `listen` */
  constructor(cause: unknown, address: ListenAddress) {
    const [code, reason] = explainListenError(cause, address);
    const { host, port } = address;
    super({ code, host, port }, `Cannot listen on ${host}:${port}: ${reason}`, { cause });
  }
}

function explainListenError(error: unknown, { host, settings }: ListenAddress): [ListenFacts['code'], string] {
  switch (codeOf(error)) {
    case 'EADDRINUSE':
      return ['port_in_use', `the port is in use. Stop the other process or choose another port (${settings.port}).`];
    case 'EACCES':
      return ['port_forbidden', `permission denied. Choose a port above 1023 (${settings.port}).`];
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
      return ['address_unknown', `${host} is not an address of this machine. Correct the setting (${settings.host}).`];
    default:
      return ['cannot_listen', messageOf(error)];
  }
}

/** Starts a server, and returns its port. */
export async function listenOn(
  server: TcpServer,
  { host, port, backlog }: Omit<ListenAddress, 'settings'> & { readonly backlog?: number },
): Promise<number> {
  await once(server.listen({ port, backlog, ...(host !== '*' && { host }) }), 'listening');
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
