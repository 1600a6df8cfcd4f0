import Sequencer from '@jest/test-sequencer';

/** Small files that run for a long time. Without timings from an earlier run, Jest would start them last. */
const SLOW =
  /\/(roles|reverts|languages|helm|migration|fleet-\w+|console-survival|elections|simulator|kazoo|java|patroni|clickhouse|chaos|conformance-\w+|documentation|three-machines|[\w-]+-pages?|api|(early-)?examples|manual|workflow-(families|undo)|crash|cli|tarball|fleets|data-\w+|(runbook|kills|frameworks|broken)\.soak)\.test\.ts$|\/simulation\//;

/** Starts slow test files first, so that no worker is left running alone at the end. */
export default class SlowFirstSequencer extends Sequencer {
  /** @param {readonly { path: string }[]} tests */
  async sort(tests) {
    const sorted = await super.sort(tests);
    return sorted.toSorted((a, b) => Number(SLOW.test(b.path)) - Number(SLOW.test(a.path)));
  }
}
