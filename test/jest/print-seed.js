/** Jest's global setup. Fixes the seed of all randomised tests, and prints it before any test can hang. */
export default function printSeed() {
  const seed = process.env.REEVE_SEED || '1';
  if (!/^\d{1,9}$/.test(seed)) throw new RangeError(`REEVE_SEED must be an integer such as 42; got "${seed}".`);
  process.env.REEVE_SEED = seed;
  process.stderr.write(`\nTest seed: REEVE_SEED=${seed}\n`);
}
