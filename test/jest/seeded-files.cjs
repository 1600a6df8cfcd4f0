const { readFileSync } = require('node:fs');

const USES_SEED = /fast-check|TEST_SEED|IS_THOROUGH|seededRandom/;

/**
 * A Jest filter for the test files whose cases depend on the seed. The others would only repeat their run in CI.
 *
 * @param {readonly string[]} paths
 */
module.exports = function selectSeededFiles(paths) {
  return { filtered: paths.filter((path) => USES_SEED.test(readFileSync(path, 'utf8'))) };
};
