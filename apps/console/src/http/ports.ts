import { ListenError } from '@reeve/base/http';
import type { FastifyInstance } from 'fastify';
import { Guard, type GuardOptions } from '../auth/guard.ts';
import { createServer } from './api-server.ts';
import { RequestLimits } from './request-limits.ts';
import type { ServerOptions } from './server-options.ts';

interface Addresses {
  readonly host: string;
  readonly port: number;
  readonly apiHost?: string | undefined;
  readonly apiPort?: number | undefined;
}

/** The main port of a console and, on request, the one with the API alone. */
export interface Ports {
  /** Returns the bound ports. @throws ListenError */
  listen(): Promise<{ readonly port: number; readonly apiPort?: number }>;
  close(): Promise<unknown>;
}

export function createPorts(
  options: Omit<ServerOptions, 'guard' | 'limits' | 'serves'>,
  access: GuardOptions,
  { host, port, apiHost = host, apiPort }: Addresses,
): Ports {
  const shared = { ...options, limits: new RequestLimits() };
  const { users, proxyLogin, oidc } = access;
  const main = createServer({ ...shared, users, proxyLogin, oidc, serves: 'all', guard: new Guard(access) });
  const api =
    apiPort === undefined
      ? undefined
      : createServer({ ...shared, serves: 'api', gateway: undefined, guard: new Guard({ ...access, keysOnly: true }) });
  return {
    listen: async () => ({
      port: await listen(main, { host, port }, { host: '--host', port: '--port' }),
      ...(api && {
        apiPort: await listen(api, { host: apiHost, port: apiPort ?? 0 }, { host: '--api-host', port: '--api-port' }),
      }),
    }),
    close: () => Promise.all([main.close(), api?.close()]),
  };
}

async function listen(
  app: FastifyInstance,
  { host, port }: Pick<Addresses, 'host' | 'port'>,
  settings: { readonly host: string; readonly port: string },
): Promise<number> {
  try {
    await app.listen({ port, host: host === '*' ? '::' : host });
  } catch (error) {
    throw new ListenError(error, { host, port, settings });
  }
  const address = app.server.address();
  return typeof address === 'object' && address !== null ? address.port : port;
}
