import type { RetryFlags } from '@reeve/sdk';
import type { Command } from 'commander';

/** Adds the flags that `reeve tasks retry` and `reeve workflows retry` share. */
export function withRetryFlags(command: Command): Command {
  return command
    .option('--keep', 'Retain the outcomes that follow a step which runs again, instead of refusing')
    .option('--repeat-caught', 'Like --keep, and also rerun the failures that were handled, even after a fallback')
    .option('--from <step>', 'Also repeat this step and everything after it, with new idempotency keys')
    .option('--from-release <name>', 'Also repeat the work of this release and everything after it')
    .option('--fresh', 'Repeat all steps and children, and discard pending signals')
    .option('--force', 'With a flag that repeats work, do so although its undo has not completed');
}

export function pickRetryFlags({ keep, repeatCaught, from, fromRelease, fresh, force }: RetryFlags): RetryFlags {
  return { keep, repeatCaught, from, fromRelease, fresh, force };
}
