import { statSync } from 'node:fs';
import Sequencer from '@jest/test-sequencer';

/** Small files that run for a long time. By size alone, they would start last. */
const SLOW =
  /\/(roles|reverts|languages|helm|migration|fleet-\w+|console-survival|elections|simulator|kazoo|java|patroni|clickhouse|chaos|conformance-\w+|documentation|three-machines|[\w-]+-pages?|api|(early-)?examples|manual|workflow-(families|undo)|crash|cli|tarball|fleets|data-\w+|(runbook|kills|frameworks|broken)\.soak)\.test\.ts$|\/simulation\//;

/**
 * Starts slow and large test files first, so that no worker is left running alone at the end. Jest's own order uses the
 * durations of an earlier run, and so starts the heaviest clusters together, which then starve each other.
 */
export default class SlowFirstSequencer extends Sequencer {
  /** @param {readonly { path: string }[]} tests */
  sort(tests) {
    return tests
      .map((test) => ({ test, slow: Number(SLOW.test(test.path)), size: statSync(test.path).size }))
      .toSorted((a, b) => b.slow - a.slow || b.size - a.size)
      .map(({ test }) => test);
  }
}
