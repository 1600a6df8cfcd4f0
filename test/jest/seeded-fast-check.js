// Jest resolves `fast-check` to this module, so that every property test is seeded, and runs longer before a release.
import * as original from '../../node_modules/fast-check/lib/fast-check.js';

export * from '../../node_modules/fast-check/lib/fast-check.js';

const DEFAULT_RUNS = 100;
const runsFactor = process.env.REEVE_THOROUGH === '1' ? 5 : 1;

original.configureGlobal({ seed: Number(process.env.REEVE_SEED) });

/** @type {typeof original.assert} */
export const assert = (property, parameters = {}) =>
  original.assert(property, { ...parameters, numRuns: (parameters.numRuns ?? DEFAULT_RUNS) * runsFactor });
