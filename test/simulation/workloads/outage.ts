import { sleep } from '@reeve/base/timers';
import { DoNotRetry, durableHandler, handler } from '@reeve/sdk-core/handlers';
import { actionsOn } from '../action.ts';
import type { Outage } from '../checkers/limits/breakers.ts';
import type { StepTry } from '../checkers/limits/step-limits.ts';
import type { Recorder } from '../recorder.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

const KEY = 'service:1';
const BACKOFF_MS = 150;

interface Request {
  readonly ms: number;
  /** `poison` fails like an outage, whatever the service does. `invalid` is refused. */
  readonly fault?: 'poison' | 'invalid';
}

/** The handlers of `outageStory`. */
export function createOutageHandlers(recorder: Recorder) {
  const call = async ({ ms, fault }: Request, taskId: string) => {
    const outage = recorder.outages.at(-1) as Outage;
    await sleep(ms);
    const end = recorder.now();
    const isDown = end.atMs >= outage.downMs && end.atMs < outage.upMs;
    outage.calls.push({ taskId, end, hasSucceeded: !isDown && fault === undefined });
    if (isDown || fault === 'poison') throw new SimulationError('handler_failed', 'the service is down');
    if (fault === 'invalid') throw new DoNotRetry('invalid');
  };
  return {
    request: handler({ run: (request: Request, { taskId }) => call(request, taskId) }),
    'request-step': durableHandler({
      run: (request: Request, { step, taskId, fence }) => {
        const run = () => {
          const tried: StepTry = { taskId, fence, step: 'call', keys: [KEY], start: recorder.now() };
          recorder.stepTries.push(tried);
          return call(request, taskId).finally(() => Object.assign(tried, { end: recorder.now() }));
        };
        return step('call', run, { keys: [KEY] });
      },
    }),
  };
}

/**
 * A service fails for a while under the breaker of a handler (`by` 0), of the tasks' key (1) or of their steps' key (2).
 * No task has a retry. One may be poisonous and have a priority, and an operator may close the breaker too early.
 */
export const outageStory = story(
  {
    by: [0, 1, 2],
    count: [12, 40],
    ms: [5, 60, 900],
    afterMs: [0, 30],
    downMs: [1_500, 5_000],
    poison: [0, 1],
    closeMs: [0, 0, 800],
  },
  async (client, { by, count, ms, afterMs, downMs, poison, closeMs }) => {
    const { reeve, recorder } = client;
    const subject = by === 0 ? { handler: 'request' } : { key: 'service' };
    await reeve.breakers.set(subject, { failures: 3, backoff: BACKOFF_MS, backoffMax: 2 * BACKOFF_MS });
    const from = recorder.now().atMs + afterMs;
    const outage: Outage = { downMs: from, upMs: from + downMs, backoffMs: BACKOFF_MS, calls: [], healthy: [] };
    recorder.outages.push(outage);
    const submit = (request: Request, priority = 0) =>
      client.submitNamed(by === 2 ? 'request-step' : 'request', request, {
        retries: 0,
        backoffMs: 20,
        backoffMaxMs: 40,
        priority,
        ...(by === 1 && { keys: [KEY] }),
      });
    const poisonous = poison === 1 ? [await submit({ ms: 5, fault: 'poison' }, 5)] : [];
    const healthy = await Promise.all(Array.from({ length: count }, () => submit({ ms })));
    const invalid = await submit({ ms: 5, fault: 'invalid' });
    outage.poison = poisonous[0]?.taskId;
    outage.healthy.push(...healthy.map(({ taskId }) => taskId));
    if (closeMs > 0) await sleep(closeMs).then(() => reeve.breakers.close(subject));
    await Promise.all([...poisonous, ...healthy, invalid].map((task) => client.finished(task)));
    // The last probe may have been that of a task that never succeeds.
    await reeve.breakers.remove(subject);
  },
);
