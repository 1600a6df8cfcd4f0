import { setInterval } from '@reeve/base/timers';
import type { FastifyReply } from 'fastify';
import { ApiError } from '../api/api-error.ts';

const RECHECK_MS = 1_000;

/** Closes a long response, such as a followed log or an event stream, when its key expires or is revoked. */
export function closeOnRevocation({ raw }: Pick<FastifyReply, 'raw'>, admit: () => Promise<unknown>): void {
  if (raw.closed) return;
  const recheck = () =>
    admit().catch((error: unknown) => {
      if (error instanceof ApiError) raw.destroy();
    });
  const timer = setInterval(() => void recheck(), RECHECK_MS);
  raw.once('close', () => clearInterval(timer));
}
