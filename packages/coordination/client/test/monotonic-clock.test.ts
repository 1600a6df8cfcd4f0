import { expect, test } from '@jest/globals';
import { suspendAwareClock } from '../src/session/monotonic-clock.ts';

const HOUR_MS = 3_600_000;

/** Fake system clocks, accurate to 10 ms. */
class Machine {
  awakeMs = 1_000_000;
  bootMs = 5_000;
  wallMs = 1_000_000;
  readonly clock = suspendAwareClock({
    awake: () => this.awakeMs,
    sinceBoot: () => Math.floor(this.bootMs / 10) * 10,
    wall: () => this.wallMs,
  });

  work(ms: number): void {
    this.awakeMs += ms;
    this.sleep(ms);
  }

  sleep(ms: number): void {
    this.bootMs += ms;
    this.wallMs += ms;
  }
}

test.each<[what: string, happens: (machine: Machine) => void, passedMs: number]>([
  ['an hour of work', (machine) => machine.work(HOUR_MS), HOUR_MS],
  ['an hour of suspension', (machine) => machine.sleep(HOUR_MS), HOUR_MS],
  ['a clock that is set forward', (machine) => (machine.wallMs += HOUR_MS), 0],
  ['a clock that is set back', (machine) => (machine.wallMs -= HOUR_MS), 0],
])('%s: the clock advances by %3$d ms', (_what, happens, passedMs) => {
  const machine = new Machine();
  for (let round = 1; round <= 3; round += 1) {
    happens(machine);
    expect(machine.clock.now()).toBe(1_000_000 + round * passedMs);
  }
});

test('the clock counts a suspension even if the wall clock is set before and after it', () => {
  const machine = new Machine();
  machine.wallMs -= HOUR_MS;
  machine.clock.now();
  machine.sleep(HOUR_MS);
  machine.wallMs += 7 * HOUR_MS;
  machine.work(10);
  expect(machine.clock.now()).toBe(1_000_000 + HOUR_MS + 10);
});
