import { sleep } from '@reeve/base/timers';
import { newTaskId, type SubmitHandlerOptions } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import { emitStory, resubscribeStory } from '../events/event-story.ts';
import type { Payload } from '../history.ts';
import { outboxStory } from '../outbox/outbox-story.ts';
import { LIMITS } from '../settings.ts';
import { approvalsStory } from './approvals.ts';
import { bulkOutageStory, bundlesStory } from './bundles.ts';
import type { Client } from './client.ts';
import { checkoutStory, deployStory } from './deployments.ts';
import { farChangeStory, farDueStory } from './far-tasks.ts';
import { chainStory, loneStory } from './grants.ts';
import { graphStory } from './graph-story.ts';
import { limitedStepsStory } from './limited-steps.ts';
import { conversationStory, loopStory } from './loops.ts';
import { outageStory } from './outage.ts';
import { releaseStory } from './releases.ts';
import { repairStory } from './repairs.ts';
import { resourcesStory, starvationStory } from './resources.ts';
import { tenantsStory } from './tenants.ts';
import { turnsStory } from './turns.ts';
import { uniqueBurstStory } from './unique-burst.ts';
import { workflowWaitsStory } from './workflow-waits.ts';

const story = actionsOn<Client, Promise<unknown>>();

const FLAG = [0, 1];
const TASK_MS = [0, 3, 20, 100, 400];
const WAIT_MS = [0, 1, 3, 8, 40, 300];

const repeat = (once: number): SubmitHandlerOptions => ({ repeat: once === 1 ? 'once' : 'repeatable' });
const times = <T>(length: number, make: (index: number) => T) => Array.from({ length }, (_, index) => make(index));
const wait = async (ms: number) => ms > 0 && sleep(ms);
const randomName = () => newTaskId().slice(-8);

/** What clients do. A story reacts at once to what it sees, because the races lie in the first milliseconds after a change. */
export const STORIES = {
  plain: story({ ms: [...TASK_MS, 3_000], once: FLAG, delayMs: [0, 0, 2_000] }, async (client, { ms, once, delayMs }) =>
    client.finished(await client.submit({ ms }, { ...repeat(once), delayMs })),
  ),

  /** Tasks that fail and are retried by their policy at once. */
  flaky: story(
    { count: [1, 6], ms: [0, 3, 20], failures: [2, 4], saves: FLAG },
    (client, { count, ms, failures, saves }) =>
      client.submitAll(
        times(count, () => ({ payload: { ms, failures, saves: saves === 1 }, retries: 3, backoffMs: 1 })),
      ),
  ),

  /** Many at-most-once tasks, which the primary assigns in one large transaction if a worker has that many slots. */
  backlog: story({ count: [20] }, (client, { count }) =>
    client.submitAll(times(count, () => ({ payload: {}, repeat: 'once' }))),
  ),

  /** Enough short tasks for the primary to assign them in batches. Some are slow, some fail, and one is retried or cancelled. */
  burst: story(
    { count: [60, 100], slowMs: [0, 1_500], failEvery: [0, 5], retry: FLAG, cancel: FLAG },
    async (client, { count, slowMs, failEvery, retry, cancel }) => {
      const payload = (i: number) => ({
        ms: i % 25 === 24 ? slowMs : 0,
        failures: failEvery > 0 && i % failEvery === 0 ? 1 : 0,
      });
      const tasks = await client.submitAll(times(count, (i) => ({ payload: payload(i), retries: 1, backoffMs: 1 })));
      const [beforeLast, last] = tasks.slice(-2);
      if (cancel === 1 && last !== undefined) await client.call('cancel', last);
      if (retry === 1 && beforeLast !== undefined)
        await client.finished(beforeLast).then(() => client.call('retry', beforeLast));
    },
  ),

  'unique-burst': uniqueBurstStory,

  /** Tasks with large inline payloads, which wait in another queue for `delayMs`. */
  'large-backlog': story(
    { count: [100], kilobytes: [200], delayMs: [20_000] },
    (client, { count, kilobytes, delayMs }) =>
      client.submitAll(
        times(count, () => ({ payload: { padding: 'x'.repeat(kilobytes * 1_000) }, queue: 'other', delayMs })),
      ),
  ),

  /** Tasks of another queue that become due at once. */
  'queue-burst': story({ count: [400], ms: [100], delayMs: [500] }, (client, { count, ms, delayMs }) =>
    client.submitAll(times(count, () => ({ payload: { ms }, queue: 'other', delayMs }))),
  ),

  /** A small task that nothing may hold up. */
  probe: story({ withinMs: [2_000], debounced: FLAG }, (client, { withinMs, debounced }) =>
    client.submit({ startsWithinMs: withinMs }, debounced === 1 ? { debounce: { key: 'probe', wait: 1 } } : {}),
  ),

  /** A task that hangs until its timeout, twice. */
  timeout: story({ timeoutMs: [50, 400] }, async (client, { timeoutMs }) =>
    client.finished(await client.submit({ hangs: true }, { timeoutMs, retries: 1, backoffMs: 1 })),
  ),

  'retry-on-finish': story(
    { ms: TASK_MS, once: FLAG, failures: FLAG, saves: FLAG, waitMs: [0, 0, 3, 30, 150] },
    async (client, { ms, once, failures, saves, waitMs }) => {
      const task = await client.submit({ ms, failures, saves: saves === 1 }, repeat(once));
      for (let round = 0; round < 2; round += 1) {
        await client.finished(task);
        await wait(waitMs);
        await client.call('retry', task);
      }
      await client.finished(task);
    },
  ),

  /** Cancels a task that would never end, after a wait or as soon as it starts. */
  cancel: story(
    { onStart: FLAG, waitMs: WAIT_MS, once: FLAG, retry: FLAG },
    async (client, { onStart, waitMs, once, retry }) => {
      const task = await client.submit({ hangs: true }, repeat(once));
      await (onStart === 1 ? Promise.race([client.started(task), sleep(1_000)]) : wait(waitMs));
      await client.call('cancel', task);
      await client.finished(task);
      client.release(task);
      if (retry === 1) await client.call('retry', task).then(() => client.finished(task));
    },
  ),

  /** Cancels a unique task between or during its automatic retries. */
  'cancel-flaky': story({ waitMs: [40, 300, 600, 900] }, async (client, { waitMs }) => {
    const task = await client.submit(
      { hangs: true, failures: 20 },
      { unique: randomName(), retries: 20, backoffMs: 1, backoffMaxMs: 40 },
    );
    await wait(waitMs);
    await client.call('cancel', task);
  }),

  /** Cancels a task at about the time at which it finishes, and retries it. */
  'cancel-late': story({ ms: [3, 8, 20], waitMs: [0, 3, 8] }, async (client, { ms, waitMs }) => {
    const task = await client.submit({ ms });
    await wait(waitMs);
    await client.call('cancel', task);
    await client.finished(task);
    await client.call('retry', task);
  }),

  /** Moves a task or a parent to another queue while the primary assigns it, or out of a queue that no worker serves. */
  move: story({ waitMs: WAIT_MS, unserved: FLAG, children: [0, 2] }, async (client, { waitMs, unserved, children }) => {
    const payload = children > 0 ? { children, ms: 400 } : {};
    const task = await client.submit(payload, { queue: unserved === 1 ? 'unserved' : 'default' });
    await wait(waitMs);
    await client.change('move', task, 'other');
  }),

  'start-early': story({ waitMs: WAIT_MS }, async (client, { waitMs }) => {
    const task = await client.submit({}, { delayMs: 3_600_000 });
    await wait(waitMs);
    await client.call('start', task);
  }),

  'far-change': farChangeStory,
  'far-due': farDueStory,

  /** Deletes a finished task and submits its id again. */
  resubmit: story({ ms: TASK_MS, once: FLAG, saves: FLAG }, async (client, { ms, once, saves }) => {
    const [payload, options] = [
      { ms, saves: saves === 1 },
      { id: newTaskId(), ...repeat(once) },
    ];
    const task = await client.submit(payload, options);
    await client.finished(task);
    await client.change('delete', task);
    await client.finished(await client.submit(payload, options));
  }),

  /** Asks for the result late, when retention may have deleted the task. */
  'late-result': story({ waitMs: [1_000, 2_500] }, async (client, { waitMs }) => {
    const task = await client.submit({});
    await wait(waitMs);
    await client.finished(task);
  }),

  unique: story({ ms: TASK_MS, replace: FLAG, retry: FLAG }, async (client, { ms, replace, retry }) => {
    // biome-ignore lint/suspicious/noThenProperty: `then` is the name of the option.
    const unique = replace === 1 ? ({ key: 'shared', then: 'replace' } as const) : 'shared';
    for (let round = 0; round < 2; round += 1) {
      const task = await client.submit({ ms }, { unique });
      if (retry === 1 && !task.joined) await client.finished(task).then(() => client.call('retry', task));
    }
  }),

  resources: resourcesStory,
  starvation: starvationStory,

  tenants: tenantsStory,

  /** Tasks under a per-key or per-queue concurrency limit. */
  limited: story(
    { count: [4, 8], ms: [3, 20, 100], byQueue: FLAG, failures: FLAG },
    (client, { count, ms, byQueue, failures }) => {
      const limit = byQueue === 1 ? { queue: LIMITS.queue } : { keys: [`${LIMITS.keyFamily}:shared`] };
      return client.submitAll(times(count, () => ({ payload: { ms, failures }, retries: 1, backoffMs: 1, ...limit })));
    },
  ),

  /** Tasks of one serial key, submitted together or one by one. */
  serial: story({ count: [3, 6], ms: TASK_MS, together: FLAG }, async (client, { count, ms, together }) => {
    const keys = [`serial:${randomName()}`];
    if (together === 1) await client.submitAll(times(count, (order) => ({ payload: { ms, order }, keys })));
    else for (let order = 0; order < count; order += 1) await client.submit({ ms, order }, { keys });
  }),

  /** Tasks of one serial key whose first attempts fail. A retry lets later tasks pass, so only the limit is checked. */
  'serial-flaky': story({ ms: [150, 250, 400] }, (client, { ms }) => {
    const keys = [`serial:${randomName()}`];
    return client.submitAll(times(3, () => ({ payload: { ms, failures: 1 }, keys, retries: 1, backoffMs: 1 })));
  }),

  parent: story(
    { children: [3], ms: TASK_MS, serial: FLAG, retry: FLAG },
    async (client, { children, ms, serial, retry }) => {
      const task = await client.submit({ children, ms, ...(serial === 1 && { serialKey: `serial:${randomName()}` }) });
      await client.finished(task);
      if (retry === 1 && serial === 0) await client.call('retry', task);
    },
  ),

  lone: loneStory,
  chain: chainStory,
  graph: graphStory,
  approvals: approvalsStory,
  checkout: checkoutStory,
  deploy: deployStory,
  repair: repairStory,
  loop: loopStory,
  conversation: conversationStory,
  turns: turnsStory,
  'workflow-waits': workflowWaitsStory,

  /** Two branches of two steps, one of which may fail, and a clean-up step. It is cancelled after `cancelMs`, unless that is 0. */
  workflow: story(
    { ms: [20, 100, 400], fails: FLAG, cancelMs: [0, 0, 10, 150, 600] },
    async (client, { ms, fails, cancelMs }) => {
      const task = (part: string, payload: Payload = { ms }) => ({ handler: 'work', payload: { ...payload, part } });
      const steps = {
        first: { task: task('first') },
        second: { after: 'first', task: task('second') },
        prepare: { task: task('prepare', {}) },
        side: { after: 'prepare', task: task('side', { failures: fails * 100 }) },
        cleanup: { after: ['second', 'side'], run: 'finished', task: task('cleanup') },
      } as const;
      const workflow = await client.reeve.workflows.submit('flow', { steps }, null);
      if (cancelMs > 0) await sleep(cancelMs).then(() => client.call('cancel', workflow));
      await client.finished(workflow);
    },
  ),

  schedule: story({ ticks: [3] }, async (client, { ticks }) => {
    const task = { handler: 'work', payload: { ticks } };
    await client.reeve.schedules.put(randomName(), {
      everyMs: 1_000,
      times: ticks,
      missed: 'all',
      overlap: 'allow',
      task,
    });
    await sleep((ticks + 1) * 1_000);
  }),

  release: releaseStory,

  'limited-steps': limitedStepsStory,

  outbox: outboxStory,

  outage: outageStory,
  bundles: bundlesStory,
  'bulk-outage': bulkOutageStory,
  emit: emitStory,
  resubscribe: resubscribeStory,
} as const;

export type StoryName = keyof typeof STORIES;
