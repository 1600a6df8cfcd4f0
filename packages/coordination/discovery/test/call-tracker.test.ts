import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { CallTracker } from '../src/picker/call-tracker.ts';

const backoff = { baseMs: 1_000, factor: 2, ceilingMs: 8_000, jitter: 0 };

describe('CallTracker', () => {
  test('ejects a failing instance with exponential backoff', () => {
    const ledger = new CallTracker({ backoff });
    let now = 0;
    const times: (number | undefined)[] = [];
    for (let i = 0; i < 5; i += 1) {
      ledger.called('a');
      times.push(ledger.answered('a', 'failed', now));
      expect(ledger.isEjected('a', now)).toBe(true);
      now += times.at(-1) ?? 0;
      expect(ledger.isEjected('a', now)).toBe(false);
    }
    expect(times).toEqual([1_000, 2_000, 4_000, 8_000, 8_000]);
  });

  test('counts concurrent failures as one', () => {
    const ledger = new CallTracker({ backoff });
    for (let i = 0; i < 50; i += 1) ledger.called('a');
    const times = Array.from({ length: 50 }, () => ledger.answered('a', 'failed', 0));
    expect(times.filter((ms) => ms !== undefined)).toEqual([1_000]);
    expect(ledger.inFlight('a')).toBe(0);
  });

  test('resets the backoff after a success', () => {
    const ledger = new CallTracker({ backoff });
    const call = (outcome: 'ok' | 'failed', now: number) => {
      ledger.called('a');
      return ledger.answered('a', outcome, now);
    };
    expect([call('failed', 0), call('failed', 1_000), call('ok', 3_000), call('failed', 3_001)]).toEqual([
      1_000,
      2_000,
      undefined,
      1_000,
    ]);
  });

  test('does not treat a success from before the ejection as a recovery', () => {
    const ledger = new CallTracker({ backoff });
    for (let i = 0; i < 3; i += 1) ledger.called('a');
    ledger.answered('a', 'failed', 0);
    ledger.answered('a', 'ok', 10);
    expect(ledger.isEjected('a', 20)).toBe(true);
    expect(ledger.answered('a', 'failed', 1_000)).toBe(2_000);
  });

  test('ejects only after the configured number of consecutive failures', () => {
    const ledger = new CallTracker({ failures: 3, backoff });
    const outcomes = ['failed', 'failed', 'ok', 'failed', 'failed', 'unknown', 'failed'] as const;
    const times = outcomes.map((outcome) => {
      ledger.called('a');
      return ledger.answered('a', outcome, 0);
    });
    expect(times.map((ms) => ms !== undefined)).toEqual([false, false, false, false, false, false, true]);
  });

  test('ignores late results for a removed instance', () => {
    const ledger = new CallTracker({ backoff });
    ledger.called('a');
    ledger.called('a');
    ledger.answered('a', 'failed', 0);
    ledger.forget('a');
    expect([ledger.isEjected('a', 1), ledger.inFlight('a'), ledger.answered('a', 'failed', 1)]).toEqual([
      false,
      0,
      undefined,
    ]);
  });

  test('never reports a negative number of calls in flight', async () => {
    const step = fc.constantFrom('call', 'ok', 'failed', 'unknown', 'forget');
    await fc.assert(
      fc.property(fc.array(step), (steps) => {
        const ledger = new CallTracker();
        for (const [now, what] of steps.entries()) {
          if (what === 'call') ledger.called('a');
          else if (what === 'forget') ledger.forget('a');
          else ledger.answered('a', what, now);
          expect(ledger.inFlight('a')).toBeGreaterThanOrEqual(0);
        }
      }),
    );
  });
});
