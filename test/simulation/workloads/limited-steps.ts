import { sleep } from '@reeve/base/timers';
import { durableHandler, RetryAfter, type StepContext } from '@reeve/sdk-core/handlers';
import { actionsOn } from '../action.ts';
import type { StepTry } from '../checkers/limits/step-limits.ts';
import type { Recorder } from '../recorder.ts';
import { GRACE_MS } from '../settings.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

/** Concurrency limits of 2 and 1, a fast and a slow rate, and pairs of them. All stories of a run share these. */
const KEY_SETS = [['pair:1'], ['pair:3'], ['tokens:1'], ['slow:3'], ['pair:3', 'tokens:1'], ['pair:1', 'slow:3']];

/** What the first step of a task does, besides its work. */
const TWISTS = ['none', 'fails', 'defers', 'hangs', 'races', 'undone'] as const;

const HOLD_MS = 1_500;
const STEP_TIMEOUT_MS = 50;

interface Calls {
  readonly keys: readonly string[];
  readonly cost: Readonly<Record<string, number>>;
  /** The number of parallel branches, and of steps in each. */
  readonly width: number;
  readonly rounds: number;
  readonly ms: number;
  readonly twist: (typeof TWISTS)[number];
}

/** The handler of `limitedStepsStory`. */
export function createCallerHandler(recorder: Recorder) {
  return durableHandler({
    run: async ({ keys, cost, width, rounds, ms, twist }: Calls, context) => {
      const { taskId, fence, deferrals = 0 } = context;
      const call = async (step: string, own: Calls['twist'], { attempt, signal }: StepContext) => {
        const tried: StepTry = { taskId, fence, step, keys, start: recorder.now() };
        recorder.stepTries.push(tried);
        try {
          if (own === 'hangs' && attempt === 1) await sleep(STEP_TIMEOUT_MS + GRACE_MS + 1_000);
          else if (ms > 0) await sleep(ms, { signal });
          if (own === 'fails' && attempt === 1) throw new SimulationError('handler_failed', 'broken');
          if (own !== 'defers' || deferrals > 0) return;
          tried.hold = { key: keys[0] as string, ms: HOLD_MS };
          throw new RetryAfter(HOLD_MS, { key: tried.hold.key });
        } finally {
          tried.end = recorder.now();
        }
      };
      const step = (name: string, own: Calls['twist']) => {
        const timeout = own === 'hangs' ? ms + STEP_TIMEOUT_MS : undefined;
        const undo = own === 'undone' ? (_: unknown, one: StepContext) => call(`undo ${name}`, 'none', one) : undefined;
        const done = context.step(name, (one) => call(name, own, one), {
          keys,
          cost,
          retries: 3,
          backoff: 20,
          timeout,
          undo,
        });
        return own === 'races' ? Promise.race([done, context.sleep('patience', 150)]) : done;
      };
      const runBranch = async (branch: number) => {
        for (let round = 0; round < rounds; round += 1)
          await step(`call ${branch}.${round}`, branch + round === 0 ? twist : 'none');
      };
      await Promise.all(Array.from({ length: width }, (_, branch) => runBranch(branch)));
      if (twist === 'undone') throw new SimulationError('handler_failed', 'broken');
    },
  });
}

/**
 * Durable tasks call steps with keys, beside plain tasks with the same keys. With `own` 1, they also have those keys
 * themselves, and with 2 another one. The last may have a priority or be cancelled, and with `tenants` each has its own.
 */
export const limitedStepsStory = story(
  {
    keys: [0, 1, 1, 2, 2, 3, 4, 5],
    count: [2, 4, 6],
    width: [1, 1, 1, 3, 10],
    rounds: [1, 3],
    ms: [0, 20, 400, 400, 1_300],
    cost: [1, 6, 20],
    twist: [0, 0, 0, 1, 2, 3, 4, 5],
    own: [0, 0, 0, 1, 2],
    plain: [0, 0, 4],
    priority: [0, 0, 0, 5],
    tenants: [0, 0, 0, 1],
    cancelMs: [0, 0, 0, 60, 2_050, 3_000],
  },
  async (client, { count, width, rounds, ms, own, plain, priority, tenants, cancelMs, ...choices }) => {
    const keys = KEY_SETS[choices.keys] ?? [];
    const cost: Calls['cost'] = keys.includes('tokens:1') ? { tokens: choices.cost } : {};
    const calls = { keys, cost, width, rounds: width > 3 ? 1 : rounds, ms, twist: TWISTS[choices.twist] ?? 'none' };
    const ownKeys = [{}, { keys, cost }, { keys: [keys.includes('pair:1') ? 'pair:3' : 'pair:1'] }][own];
    const tasks = [];
    for (let left = width > 3 ? 2 : count; left > 0; left -= 1) {
      const options = {
        ...ownKeys,
        ...(left === 1 && { priority }),
        ...(tenants === 1 && { fairnessKey: `t${left}` }),
      };
      tasks.push(await client.submitNamed('caller', calls, options));
    }
    const last = tasks.at(-1);
    const cancelling = cancelMs > 0 && sleep(cancelMs).then(() => last && client.call('cancel', last));
    for (let left = plain; left > 0; left -= 1) {
      await sleep(200);
      tasks.push(await client.submit({ ms }, { keys, cost }));
    }
    await cancelling;
  },
);
