import { ReeveError } from '@reeve/sdk';

/** The poll was not processed, or only in part. It is safe to repeat. */
export function interrupted(cause?: unknown): ReeveError {
  const advice = 'Repeat the request.';
  const message = 'The worker session was interrupted: another console took it over, or no coordinator is reachable';
  return new ReeveError({ code: 'unreachable', advice }, message, { cause });
}
