import type { Logger } from '@reeve/base';
import { atTestEnd } from './test-end.ts';
import { TestkitError } from './testkit-error.ts';

/** A coordinator recovers from these by itself, so a test would pass although replication has corrupted data. */
const FORBIDDEN = ['member_message_invalid', 'member_vote_invalid', 'replica_diverged', 'replicas_disagree'] as const;
const PATTERN = new RegExp(`^.*"event":"(${FORBIDDEN.join('|')})".*$`, 'gm');

const expected = new Set<string>();

/** Allows events in a test file that causes them on purpose. */
export function expectEvents(...events: readonly (typeof FORBIDDEN)[number][]): void {
  for (const event of events) expected.add(event);
}

/** Fails the test file if these JSON log lines report that members have exchanged or stored corrupt data. */
export function checkLogLines(lines: string): void {
  for (const [line, event = ''] of lines.matchAll(PATTERN)) {
    if (expected.has(event)) continue;
    atTestEnd(() => {
      throw new TestkitError({ code: 'process_failed' }, `a coordinator logged ${event}: ${line}`);
    });
  }
}

/** Applies `checkLogLines` to a coordinator that runs inside the test. */
export function checkedLogger(logger: Logger): Logger {
  const check =
    (level: 'warn' | 'error'): Logger['warn'] =>
    (facts, message) => {
      checkLogLines(JSON.stringify(facts));
      logger[level](facts, message);
    };
  return { ...logger, warn: check('warn'), error: check('error') };
}
