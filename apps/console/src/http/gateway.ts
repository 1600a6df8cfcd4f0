import type { FastifyInstance } from 'fastify';

/** The HTTP server of `reeve serve`, which owns the public port and forwards requests to the console. */
export interface Gateway {
  readonly protocol: 'http:' | 'https:';
  /** Its listen address. */
  readonly host: string;
  readonly port: number;
  /** The header in which it passes the client's address. The name is random, so no other process can send it. */
  readonly peerHeader: string;
}

/** Replaces the address of each request, so that an authenticating proxy is recognized behind the gateway. */
export function trustGateway(app: FastifyInstance, { peerHeader }: Gateway): void {
  app.addHook('onRequest', (request, _reply, done) => {
    Object.defineProperty(request, 'ip', { value: request.headers[peerHeader] ?? '' });
    done();
  });
}
