import { once } from 'node:events';
import { createServer, isIP } from 'node:net';
import { codeOf, type Logger } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { timeoutSignal } from '@reeve/base/timers';
import { type CoordinatorConfig, parseMemberAddress } from '@reeve/server';

const WAIT_MS_MAX = 60_000;
const BACKOFF = { baseMs: 100, factor: 2, ceilingMs: 2_000, jitter: 0.2 } as const;
/** `EADDRNOTAVAIL`: the name still resolves to the address of the previous container. */
const DNS_CODES: ReadonlySet<string | undefined> = new Set(['ENOTFOUND', 'EAI_AGAIN', 'EADDRNOTAVAIL']);

export interface WaitOptions {
  readonly logger: Logger;
  readonly timeoutMs?: number;
  /** Rejects if this process cannot listen on the host. */
  readonly probe?: (host: string) => Promise<void>;
}

/**
 * Waits until the host names that an ensemble member listens on resolve to this machine. Kubernetes and Docker publish
 * the DNS record of a container after it has started. After the timeout it resolves anyway, so that the listener
 * reports the error.
 */
export async function waitForOwnNames(
  config: CoordinatorConfig,
  { logger, timeoutMs = WAIT_MS_MAX, probe = listenOnce }: WaitOptions,
): Promise<void> {
  const signal = timeoutSignal(timeoutMs);
  for (const host of listOwnNames(config)) {
    const onError = (error: unknown, { failures }: { readonly failures: number }) => {
      if (!DNS_CODES.has(codeOf(error))) throw error;
      if (failures > 1) return;
      logger.warn(
        { event: 'own_name_unresolved', host, reason: codeOf(error), timeoutMs },
        'the host name of this coordinator does not resolve to this machine; retrying',
      );
    };
    await retry(() => probe(host), { backoff: BACKOFF, signal, onError }).catch(() => undefined);
  }
}

function listOwnNames({ ensemble, host, secureHost }: CoordinatorConfig): ReadonlySet<string> {
  if (ensemble === undefined) return new Set();
  const own = ensemble.membership.members.find(({ id }) => id === ensemble.id);
  const hosts = [
    host,
    secureHost,
    ensemble.listenOn === 'own_address' ? parseMemberAddress(own?.place ?? '')?.host : undefined,
  ];
  return new Set(hosts.filter((name): name is string => name !== undefined && name !== '*' && isIP(name) === 0));
}

async function listenOnce(host: string): Promise<void> {
  const server = createServer().listen({ host, port: 0 });
  await once(server, 'listening');
  server.close();
}
