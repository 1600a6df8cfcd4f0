import { setImmediate } from 'node:timers';
import type { World } from '@reeve/simulator';
import { currentProcess, leaveProcess } from './process.ts';

/** Node drains promises and `nextTick` between immediates, so one turn of the real loop can serve this many events. */
const EVENTS_PER_TURN = 128;
/** More events than this at one virtual instant are a busy loop. */
const EVENTS_PER_INSTANT_MAX = 200_000;

export type LoopResult = 'done' | 'timeout' | 'busy-loop';

/** Advances virtual time until `isDone` returns true, or for `durationMs` at most. */
export function runUntil({ timeline }: World, isDone: () => boolean, durationMs: number): Promise<LoopResult> {
  const untilMs = timeline.nowMs + durationMs;
  const instant = { atMs: timeline.nowMs, events: 0 };

  function runNextProcessEvent(): LoopResult | undefined {
    leaveProcess();
    while (currentProcess() === undefined) {
      if (isDone()) return 'done';
      if (!timeline.next(untilMs)) return 'timeout';
    }
    instant.events = instant.atMs === timeline.nowMs ? instant.events + 1 : 0;
    instant.atMs = timeline.nowMs;
    return instant.events > EVENTS_PER_INSTANT_MAX ? 'busy-loop' : undefined;
  }

  return new Promise((resolve) => {
    let result: LoopResult | undefined;
    const step = () => {
      result ??= runNextProcessEvent();
    };
    const turn = () => {
      leaveProcess();
      if (result !== undefined) return resolve(result);
      for (let i = 0; i < EVENTS_PER_TURN; i += 1) setImmediate(step);
      setImmediate(turn);
    };
    turn();
  });
}
