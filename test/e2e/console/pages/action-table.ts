import { handler, runWorker } from '@reeve/library';
import { fillDialog, findButton, PINGED, type Prepared, type Row, type Stage } from './action-stage.ts';

const LEAP_DAY = '0 0 29 2 *';

/** The effect of a change that starts work: the runs of its handler, once no task with the name is unfinished. */
function ran({ list, countRuns }: Stage, name: string, runs: number): Pick<Prepared, 'read' | 'once'> {
  const read = async () => [(await list(`text=${name}&state=waiting&state=running`)).length, countRuns(name)];
  return { read, once: [0, runs] };
}

/** The effect of a change that can be seen in a response of the API. */
function shown(
  { ask }: Stage,
  path: string,
  pattern: string,
  { isGone = false } = {},
): Pick<Prepared, 'read' | 'once'> {
  return { read: async () => new RegExp(pattern).test(JSON.stringify(await ask(path))), once: !isGone };
}

async function openDelayed({ reeve, open }: Stage, name: string, path = (taskId: string) => `/tasks/${taskId}`) {
  const { taskId } = await reeve.submit('count', name, { delay: '1h', tags: { name } });
  await open(path(taskId));
  return taskId;
}

async function openSchedule({ ask, open }: Stage, name: string, cron = LEAP_DAY): Promise<void> {
  await ask(`/schedules/${name}`, { cron, task: { handler: 'count', payload: name } }, 'PUT');
  await open(`/schedules/${name}`);
}

async function openQueue({ ask, open }: Stage, name: string, settings: object = { limit: 5 }): Promise<void> {
  await ask(`/queues/${name}`, settings, 'PATCH');
  await open(`/queues/${name}`);
}

function onQueue(stage: Stage, name: string, pattern: string, options?: { readonly isGone: boolean }) {
  return {
    ...shown(stage, '/queues', `"queue":"${name}"(?:(?!"queue":).)*${pattern}`, options),
    audit: `object=queue:${name}`,
  };
}

async function openKey({ ask, open }: Stage, name: string, path = '/access'): Promise<void> {
  await ask('/tokens', { name, may: ['read'] });
  await ask(`/tokens/${name}`, { owner: `${name}@example.com` }, 'PATCH');
  await open(path);
}

async function selectAll({ page }: Stage): Promise<void> {
  await page.getByLabel('Select all tasks on this page').check();
}

/** Each builder of `apps/console-web/src/data/changes.ts`, followed by a remark if it has several rows. */
export const ACTION_ROWS: Readonly<Record<string, Row>> = {
  async submitTask(stage, name) {
    await stage.open('/submit?handler=count');
    await stage.page.getByLabel('Payload (JSON)').fill(`"${name}"`);
    return { button: findButton(stage.page, 'Submit task'), ...ran(stage, name, 1) };
  },
  async 'submitTask for a command'({ open, page, list }, name) {
    await open('/submit?command=');
    await page.getByLabel('Shell command').fill(`echo ${name}`);
    await page.getByLabel('Queue', { exact: true }).fill(name);
    return {
      button: findButton(page, 'Submit command'),
      read: async () => (await list(`queue=${name}`)).length,
      once: 1,
    };
  },
  async 'submitTask for a rerun'(stage, name) {
    await stage.open(`/tasks/${await stage.finish('fail', name)}`);
    return { button: await fillDialog(stage.page, 'Edit and rerun…'), ...ran(stage, name, 2) };
  },
  async submitWorkflow(stage, name) {
    await stage.open(`/submit?workflow=${name}`);
    await stage.page
      .getByLabel('Definition (JSON)')
      .fill(JSON.stringify({ version: 3, steps: { only: { task: { handler: 'count', payload: name } } } }));
    return { button: findButton(stage.page, 'Submit workflow'), ...ran(stage, name, 1) };
  },
  async retryTask(stage, name) {
    const taskId = await stage.finish('fail', name);
    await stage.open(`/tasks/${taskId}`);
    return { button: findButton(stage.page, 'Retry'), ...ran(stage, name, 2), audit: `object=task:${taskId}` };
  },
  async 'retryTask from a step'(stage, name) {
    await stage.open(`/tasks/${await stage.finish('order', name)}`);
    return { button: await fillDialog(stage.page, 'Retry from step…'), ...ran(stage, name, 2) };
  },
  async cancelTask(stage, name) {
    const taskId = await openDelayed(stage, name);
    return {
      button: findButton(stage.page, 'Cancel task'),
      ...shown(stage, `/tasks/${taskId}`, '"state":"cancelled"'),
      audit: `object=task:${taskId}`,
    };
  },
  async startTask(stage, name) {
    const taskId = await openDelayed(stage, name);
    return { button: findButton(stage.page, 'Run now'), ...ran(stage, name, 1), audit: `object=task:${taskId}` };
  },
  async deleteTask(stage, name) {
    const taskId = await stage.finish('count', name);
    await stage.open(`/tasks/${taskId}`);
    const button = await fillDialog(stage.page, 'Delete…');
    // A page that learns of the deletion closes the dialog, and leaves nothing to repeat.
    await stage.page.route(new RegExp(`/api/v1/tasks/${taskId}`), (route) =>
      route.request().method() === 'GET' ? route.fulfill({ status: 503, json: {} }) : route.fallback(),
    );
    return {
      button,
      ...shown(stage, `/tasks/${taskId}`, 'task_unknown'),
      audit: `object=task:${taskId}`,
      says: 'Task deleted.',
    };
  },
  async signalTask({ reeve, open, page }, name) {
    const task = await reeve.submit('approval', name);
    await open(`/tasks/${task.taskId}`);
    await page.getByText('never').first().waitFor();
    const button = await fillDialog(page, 'Send signal…');
    await page.getByRole('dialog').getByRole('combobox').selectOption('');
    await page.getByLabel('Signal name').fill('other');
    return { button, read: async () => (await task.steps()).signals.length, once: 1 };
  },
  async retrySelected(stage, name) {
    await stage.finish('fail', name);
    await stage.open(`/tasks?tag.name=${name}`);
    await selectAll(stage);
    return { button: findButton(stage.page, 'Retry 1 selected'), ...ran(stage, name, 2), says: 'Retried 1 task.' };
  },
  async cancelSelected(stage, name) {
    const taskId = await openDelayed(stage, name, () => `/tasks?tag.name=${name}`);
    await selectAll(stage);
    return {
      button: findButton(stage.page, 'Cancel 1 selected'),
      ...shown(stage, `/tasks/${taskId}`, '"state":"cancelled"'),
      audit: `object=task:${taskId}`,
      says: 'Cancelled 1 task.',
    };
  },
  async changeTasks(stage, name) {
    await Promise.all([stage.finish('fail', name), stage.finish('fail', name)]);
    await stage.open(`/tasks?tag.name=${name}`);
    return { button: await fillDialog(stage.page, 'Retry all…'), ...ran(stage, name, 4), says: 'Retried 2 tasks.' };
  },
  async 'changeTasks for a trial'(stage, name) {
    await Promise.all([stage.finish('fail', name), stage.finish('fail', name)]);
    await stage.open(`/tasks?tag.name=${name}`);
    await fillDialog(stage.page, 'Retry all…');
    return { button: findButton(stage.page, 'Retry one first'), ...ran(stage, name, 3), says: 'First task:' };
  },
  async pauseQueue(stage, name) {
    await openQueue(stage, name);
    return {
      button: await fillDialog(stage.page, `Pause queue ${name}`, { Reason: 'disk' }),
      ...onQueue(stage, name, '"reason":"disk"'),
    };
  },
  async 'pauseQueue to resume'(stage, name) {
    await openQueue(stage, name, { limit: 5, paused: { reason: 'disk' } });
    return {
      button: findButton(stage.page, `Resume queue ${name}`),
      ...onQueue(stage, name, '"reason":"disk"', { isGone: true }),
    };
  },
  async limitQueue(stage, name) {
    await openQueue(stage, name);
    return {
      button: await fillDialog(stage.page, `Set limit: queue ${name}`, { Maximum: '27' }),
      ...onQueue(stage, name, '"limit":27'),
    };
  },
  async 'limitQueue as an undo'(stage, name) {
    await openQueue(stage, name);
    await (await fillDialog(stage.page, `Set limit: queue ${name}`, { Maximum: '27' })).click();
    const button = findButton(stage.page, 'Undo');
    await button.waitFor();
    return { button, ...onQueue(stage, name, '"limit":5') };
  },
  async setLatencyThreshold(stage, name) {
    await openQueue(stage, name);
    return {
      button: await fillDialog(stage.page, `Set latency threshold: queue ${name}`, { Duration: '2s' }),
      ...onQueue(stage, name, '"lateMs":2000'),
    };
  },
  async pauseHandler(stage, name) {
    await stage.reeve.submit(name, null, { delay: '1h' });
    await stage.open(`/handlers/${name}`);
    return {
      button: await fillDialog(stage.page, `Pause handler ${name}`, { Reason: name }),
      ...shown(stage, '/handlers', `"reason":"${name}"`),
      audit: `object=handler:${name}`,
    };
  },
  async drainHost(stage, name) {
    await stage.ask('/hosts/h1', { drain: { reason: name } }, 'PATCH');
    await stage.open('/machines');
    return {
      button: findButton(stage.page, 'Resume host h1'),
      ...shown(stage, '/fleets', `"reason":"${name}"`, { isGone: true }),
      audit: 'object=host:h1',
    };
  },
  async limitKeys(stage, name) {
    await stage.ask(`/keys/${name}`, { limit: 1 }, 'PATCH');
    await stage.reeve.submit('count', name, { queue: name, keys: [`${name}:a`] });
    await stage.open('/queues');
    return {
      button: await fillDialog(stage.page, `Set limit: ${name}`, { Maximum: '27' }),
      ...shown(stage, '/keys', `"family":"${name}"[^}]*"limit":27`),
      audit: `object=limit:${name}`,
    };
  },
  async setRate(stage, name) {
    await openQueue(stage, name);
    return {
      button: await fillDialog(stage.page, `Set rate: queue ${name}`, { Rate: '7/s' }),
      ...shown(stage, '/rates', `"name":"${name}"[^}]*"7/s"`),
      audit: 'action=rate.set',
    };
  },
  async setWeight(stage, name) {
    await stage.open('/queues');
    return {
      button: await fillDialog(stage.page, 'Add weight…', { 'Fairness key': name, Weight: '3' }),
      ...shown(stage, '/weights', `"${name}","weight":3`),
      audit: 'action=weight.set',
    };
  },
  async closeBreaker(stage, name) {
    await stage.ask(`/breakers/key/${name}:a`, { failures: 1, backoffMs: 600_000, backoffMaxMs: 600_000 }, 'PUT');
    await stage.reeve.submit('failOnce', name, { keys: [`${name}:a`] });
    await stage.open('/queues');
    return {
      button: await fillDialog(stage.page, `Close breaker: key ${name}:a`),
      ...shown(stage, '/breakers', `"name":"${name}:a"[^}]*"open":\\[\\]`),
      audit: 'action=breaker.close',
    };
  },
  async emitEvent(stage, name) {
    await stage.open('/handlers');
    const opener = findButton(stage.page.getByRole('row', { name: /pinged pong/ }), 'Emit…');
    return {
      button: await fillDialog(stage.page, opener, { Payload: `"${name}"` }),
      ...ran(stage, name, 1),
      says: 'emitted to 1 subscriber',
    };
  },
  async unsubscribe(stage, name) {
    const worker = await runWorker({
      connect: stage.connect,
      signals: [],
      handlers: { [name]: handler({ on: PINGED, run: () => {} }) },
    });
    await worker.drain();
    await stage.open('/handlers');
    const opener = findButton(stage.page.getByRole('row', { name: new RegExp(`pinged ${name}`) }), 'Remove…');
    return {
      button: await fillDialog(stage.page, opener),
      ...shown(stage, '/subscriptions', name, { isGone: true }),
      audit: `object=handler:${name}`,
    };
  },
  async putSchedule(stage, name) {
    await stage.open('/schedules');
    return {
      button: await fillDialog(stage.page, 'Create schedule…', { Name: name, Cron: LEAP_DAY, Handler: 'count' }),
      ...shown(stage, `/schedules/${name}`, '"handler":"count"'),
      audit: `object=schedule:${name}`,
    };
  },
  async deleteSchedule(stage, name) {
    await openSchedule(stage, name);
    return {
      button: await fillDialog(stage.page, 'Delete…'),
      ...shown(stage, `/schedules/${name}`, 'schedule_unknown'),
      audit: `object=schedule:${name}`,
    };
  },
  async runSchedule(stage, name) {
    await openSchedule(stage, name);
    return {
      button: findButton(stage.page, `Run now: ${name}`),
      ...ran(stage, name, 1),
      audit: `object=schedule:${name}&action=schedule.run`,
    };
  },
  async pauseSchedule(stage, name) {
    await openSchedule(stage, name);
    return {
      button: findButton(stage.page, `Pause: ${name}`),
      ...shown(stage, `/schedules/${name}`, '"paused":{'),
      audit: `object=schedule:${name}`,
    };
  },
  async backfillSchedule(stage, name) {
    await openSchedule(stage, name);
    const button = await fillDialog(stage.page, `Backfill: ${name}`, {
      From: '2015-01-01T00:00',
      Until: '2025-01-01T00:00',
    });
    await findButton(stage.page, 'Submit 3 tasks').waitFor();
    return { button, ...ran(stage, name, 3), says: '3 tasks submitted' };
  },
  async scaleFleet(stage, name) {
    await stage.open('/fleets/images');
    const fields = { Workers: name.replaceAll(/\D/g, ''), Comment: name };
    return {
      button: await fillDialog(stage.page, findButton(stage.page, /^Scale/), fields),
      ...shown(stage, '/fleets/images', name),
      audit: 'object=fleet:images',
    };
  },
  async rollBackFleet(stage, name) {
    await stage.ask('/fleets/images/scale', { workers: 999 });
    await stage.open('/fleets/images');
    const opener = findButton(stage.page, /^Roll back/).first();
    return {
      button: await fillDialog(stage.page, opener, { Comment: name }),
      ...shown(stage, '/fleets/images', name),
      audit: 'object=fleet:images',
    };
  },
  async createToken(stage, name) {
    await stage.open('/access');
    return {
      button: await fillDialog(stage.page, 'Create API key…', { Name: name }),
      ...shown(stage, '/tokens', name),
      says: 'Copy the key now.',
    };
  },
  async revokeToken(stage, name) {
    await openKey(stage, name);
    return {
      button: await fillDialog(stage.page, `Revoke ${name}`),
      ...shown(stage, '/tokens', name, { isGone: true }),
      audit: `object=key:${name}`,
    };
  },
  async handOverToken(stage, name) {
    await openKey(stage, name);
    return {
      button: await fillDialog(stage.page, `Hand over ${name}`, { 'New owner': `heir-${name}` }),
      ...shown(stage, '/tokens', `heir-${name}`),
      audit: `object=key:${name}`,
    };
  },
  async changeAccess(stage, name) {
    await openKey(stage, name, `/access/${name}@example.com`);
    const button = await fillDialog(stage.page, findButton(stage.page.getByRole('main'), 'Sign out…'));
    return {
      button,
      ...shown(stage, '/tokens', name, { isGone: true }),
      audit: `object=user:${name}@example.com`,
      says: `Revoked: ${name}.`,
    };
  },
};
