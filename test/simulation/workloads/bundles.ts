import { sleep } from '@reeve/base/timers';
import { type BatchContext, batchHandler, DoNotRetry } from '@reeve/sdk-core/handlers';
import { actionsOn } from '../action.ts';
import type { BulkCall, Recorder } from '../recorder.ts';
import type { SimProcess } from '../runtime/process.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Client } from './client.ts';

export const BULK = {
  handler: 'bulk',
  size: 20,
  waitMs: 150,
  family: 'pooled',
  rate: { limit: 10, periodMs: 1_000, burst: 2 },
  /** A plan may have a single task, which would never open a breaker that needs more failures. */
  breaker: { failures: 1, backoffMs: 150, backoffMaxMs: 300 },
} as const;

/** One call at a time for each key of the family, and a rate limit for the handler's other family. */
export const BULK_SETTINGS = {
  [`limits/${BULK.family}/atOnce`]: 1,
  ...Object.fromEntries(Object.entries(BULK.rate).map(([field, value]) => [`rates/keys/paced/${field}`, value])),
};

export const BULK_BREAKER_SETTINGS = { [`breakers/handlers/${BULK.handler}`]: BULK.breaker };

export interface BulkPayload {
  readonly ms: number;
  /** `poison` makes its call throw `DoNotRetry`. `bad` gets an error of its own, and `flaky` one in its first attempt. */
  readonly kind: 'good' | 'poison' | 'bad' | 'flaky';
  readonly padding?: string;
}

/** The result of a task names the task and the fence of its attempt. */
export function createBulkHandler(recorder: Recorder, process: SimProcess) {
  const run = async (payloads: readonly BulkPayload[], { items, signal }: BatchContext) => {
    const call: BulkCall = { process, items, start: recorder.now() };
    recorder.bulkCalls.push(call);
    try {
      await sleep(Math.max(...payloads.map(({ ms }) => ms)), { signal });
    } finally {
      call.end = recorder.now();
    }
    const { end } = call;
    const outage = recorder.outages.at(-1);
    const isDown = outage !== undefined && end.atMs >= outage.downMs && end.atMs < outage.upMs;
    outage?.calls.push({ taskId: items[0]?.taskId as string, end, hasSucceeded: !isDown });
    if (isDown) throw new SimulationError('handler_failed', 'the service is down');
    if (payloads.some(({ kind }) => kind === 'poison')) throw new DoNotRetry('poison');
    return items.map(({ taskId, fence, attempt }, at) => {
      const kind = payloads[at]?.kind;
      const fails = kind === 'bad' || (kind === 'flaky' && attempt === 1);
      return fails ? new SimulationError('handler_failed', taskId) : `${taskId} ${fence}`;
    });
  };
  return batchHandler({ size: BULK.size, wait: BULK.waitMs, by: 'tenant', run });
}

/** Two tenants submit tasks for the batch handler, some of which fail. One task may be cancelled. */
export const bundlesStory = actionsOn<Client, Promise<unknown>>()(
  {
    count: [3, 40, 70],
    ms: [0, 20, 200, 1_300],
    limit: [0, 1, 2],
    oddEvery: [0, 11],
    cancelMs: [0, 3, 30, 180],
    padKB: [0],
  },
  async (client, { count, ms, limit, oddEvery, cancelMs, padKB }) => {
    const odd = ['flaky', 'bad', 'poison'] as const;
    const keys = [[], [`${BULK.family}:all`], ['paced:all']][limit] as string[];
    const submit = (_: unknown, at: number) => {
      const kind = (oddEvery > 0 && at % oddEvery === 1 && odd[(at - 1) / oddEvery]) || 'good';
      const options = { tags: { tenant: `t${at % 2}` }, keys, retries: kind === 'flaky' ? 1 : 0, backoffMs: 1 };
      return client.submitNamed(
        BULK.handler,
        {
          ms: limit === 1 ? Math.min(ms, 200) : ms,
          kind,
          ...(padKB > 0 && { padding: 'x'.repeat(padKB * 1_000) }),
        } satisfies BulkPayload,
        options,
      );
    };
    const [first] = await Promise.all(Array.from({ length: count }, submit));
    if (cancelMs > 0 && first !== undefined) await sleep(cancelMs).then(() => client.call('cancel', first));
  },
);

/** The service behind the batch handler is down for a while. It needs the handler's circuit breaker, and comes once in a plan. */
export const bulkOutageStory = actionsOn<Client, Promise<unknown>>()(
  { afterMs: [0, 300], downMs: [1_500, 3_000] },
  async (client, { afterMs, downMs }) => {
    const { recorder } = client;
    const from = recorder.now().atMs + afterMs;
    const { backoffMs } = BULK.breaker;
    recorder.outages.push({ downMs: from, upMs: from + downMs, backoffMs, calls: [], healthy: [] });
    await sleep(afterMs + downMs);
    // Only a call that succeeds closes the circuit, and the other tasks may all have ended.
    const payload: BulkPayload = { ms: 0, kind: 'good' };
    await client.finished(await client.submitNamed(BULK.handler, payload, { tags: { tenant: 't0' } }));
  },
);
