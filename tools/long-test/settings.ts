import { randomInt } from 'node:crypto';

export const RUNS_DEFAULT = 1_000;
export const WHOLE_NUMBER = /^\d{1,9}$/;
const SEED_MAX = 100_000_000;

/** Prints the message and exits as for a usage error. */
export function refuse(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}

/** Returns `REEVE_SEED`, or else the seed of an earlier run, or else a random one. */
export function chooseSeed(earlier?: number): number {
  const given = process.env.REEVE_SEED;
  if (!given) return earlier ?? randomInt(1, SEED_MAX);
  if (!WHOLE_NUMBER.test(given)) refuse(`REEVE_SEED must be an integer such as 42; got "${given}".`);
  return Number(given);
}
