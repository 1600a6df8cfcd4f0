import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { variants } from '@reeve/simulator';
import { playScenario, scenariosIn } from '@reeve/testkit';
import { Script } from './script.ts';

const directory = join(import.meta.dirname, 'scenarios');
const scenarios = scenariosIn(directory);

/** Each scenario must fail with the broken variant that has its bug. */
const MISTAKES: readonly (readonly [scenario: string, variant: string])[] = [
  ['zookeeper-4785-no-ack-before-fsync', 'epoch-before-log'],
  ['zookeeper-4785-no-ack-before-fsync', 'acknowledges-before-fsync'],
  ['zookeeper-3911-diff-must-be-durable', 'loses-synced-entries'],
  ['zookeeper-3911-diff-must-be-durable', 'forgets-epochs'],
  ['zookeeper-4394-commits-during-synchronisation', 'establishes-alone'],
  ['zookeeper-3642-snapshot-must-be-durable', 'keeps-snapshots-in-memory'],
  ['zookeeper-2846-no-log-gap-after-snapshot', 'keeps-snapshots-in-memory'],
  ['zookeeper-2845-uncommitted-proposal-is-truncated', 'skips-truncation'],
];

describe('known ZooKeeper bugs do not occur', () => {
  test.each(scenarios)('%s', async (_title, path) => {
    const script = new Script();
    const { expected, actual } = await playScenario(path, (command) => script.perform(command));
    expect(actual).toBe(expected);
  });

  test.each(MISTAKES)('%s fails with the variant %s', async (scenario, variant) => {
    // The output of a broken variant must never be written to the scenario file.
    if (process.env.REWRITE === '1') return;
    const script = new Script(variants.get(variant)?.());
    const path = join(directory, `${scenario}.txt`);
    const { expected, actual } = await playScenario(path, (command) => script.perform(command));
    expect(actual).not.toBe(expected);
  });
});
