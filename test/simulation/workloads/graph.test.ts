import { expect, test } from '@jest/globals';
import { TEST_SEED } from '@reeve/testkit';
import { generatePlan, profileOfSeed } from '../profiles.ts';
import { generateGraph, toWorkflow } from './graph.ts';

const SEEDS = 1_200;

/** The keys and values of a definition, and the parameters of the story that runs it. */
const FEATURES = [
  ...['each', 'parallel', 'failuresMax', 'shards', 'sleep', 'signal', 'timeout', 'on', 'unique', 'keys', 'retries'],
  ...['when', 'not', 'all', 'any', 'afterAny', 'allowFailure', 'fallbackFor', 'undoes', 'version', 'saw', 'default'],
  ...['stages', 'workflow:inner', 'once', 'finished', 'failed', 'unsuccessful', 'stop', 'cancel', 'continue'],
  ...['cancelRun', 'force', 'freshRun', 'fromRun', 'twiceRun', 'byIdRun', 'deleteRun', 'lookMs', 'byFilter'],
];

test('one default seed in six generates workflows, and these use every feature', () => {
  const seeds = Array.from({ length: SEEDS }, (_, at) => TEST_SEED + at);
  const texts = seeds.flatMap((seed) => {
    const profile = profileOfSeed(seed);
    // The other profiles have no workflows to count, and take longer to generate.
    const steps = profile === 'graphs' ? generatePlan(seed, profile).steps : [];
    const stories = steps.flatMap(({ action, params }) => {
      const given = Object.keys(params).filter((name) => params[name] !== 0);
      return action === 'graph' ? [given, toWorkflow(generateGraph(params.shape ?? 0), 'root')] : [];
    });
    return stories.length > 0 ? JSON.stringify(stories) : [];
  });
  expect(texts.length).toBeGreaterThanOrEqual(SEEDS / 6);
  expect(FEATURES.filter((feature) => !texts.some((text) => text.includes(`"${feature}"`)))).toEqual([]);
});
