import { beforeAll, beforeEach, expect, test } from '@jest/globals';
import { durableHandler, type Reeve, type RetryWorkflowOptions, type WorkflowV3 } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

const act = (name: string, value?: unknown) => ({ handler: 'act', payload: { name, value } });

const ran: string[] = [];
let broken: readonly string[] = [];
let reeve: Reeve;

function perform({ name, value }: { readonly name: string; readonly value?: unknown }): string {
  const call = value === undefined ? name : `${name}(${value})`;
  ran.push(call);
  if (broken.includes(call)) throw new TypeError('broken');
  return name;
}

const pay = durableHandler({
  run: async (_: unknown, { step }) => {
    await step('charge', () => perform({ name: 'charge' }), { undo: () => void perform({ name: 'refund' }) });
    await step('confirm', () => perform({ name: 'confirm' }));
  },
});

beforeAll(async () => {
  const started = await startReeve({ handlers: { act: perform, pay }, onError: () => {} });
  atTestEnd(() => started.stop());
  ({ reeve } = started);
});

beforeEach(() => void ran.splice(0));

/** Submits a workflow, and returns a function that runs it once more each time, with these calls failing. */
function prepare(steps: WorkflowV3['steps'], input?: unknown) {
  let taskId: string | undefined;
  const run = async (failing: readonly string[], options?: RetryWorkflowOptions) => {
    broken = failing;
    if (taskId === undefined) ({ taskId } = await reeve.workflows.submit('branches', { version: 3, steps }, input));
    else await reeve.workflows.retry(taskId, options);
    const { outcome } = await reeve.task(taskId).finished();
    return `${outcome}: ${ran.splice(0).join(' ')}`;
  };
  const readStates = async () =>
    (await reeve.workflows.get(taskId as string)).steps.map(({ state, why }) => why ?? state).join(' ');
  return { run, readStates };
}

test('a retry keeps the failure of a step whose fallback has begun', async () => {
  const { run, readStates } = prepare({
    primary: { task: act('primary') },
    cache: { fallbackFor: 'primary', task: act('cache') },
    publish: { task: act('publish', { $from: 'primary', default: { $from: 'cache' } }) },
    mail: { after: 'publish', task: act('mail') },
  });
  expect(await run(['primary', 'cache'])).toBe('failed: primary cache');
  expect(await run(['primary', 'mail'])).toBe('failed: cache publish(cache) mail');
  expect(await run([])).toBe('succeeded: mail');
  expect(await readStates()).toBe('failed succeeded succeeded succeeded');
  expect(await run([], { from: 'primary' })).toBe('succeeded: primary publish(primary) mail');
  expect(await readStates()).toBe('succeeded not_needed succeeded succeeded');
});

test('a retry keeps the allowed failures of a fan-out, a wait and a step that was undone', async () => {
  const { run } = prepare(
    {
      warm: { each: [1, 2], parallel: { $from: 'input' }, allowFailure: true, task: act('warm', { $from: 'item' }) },
      veto: { after: 'warm', signal: 'veto', timeout: { $from: 'input' }, allowFailure: true },
      hold: { after: 'veto', allowFailure: true, task: act('hold') },
      free: { undoes: 'hold', task: act('free') },
      ship: { after: 'hold', task: act('ship') },
      mail: { after: 'ship', task: act('mail') },
    },
    1,
  );
  expect(await run(['warm(1)', 'hold', 'mail'])).toBe('failed: warm(1) warm(2) hold free ship mail');
  expect(await run([])).toBe('succeeded: mail');
});

const nest = (steps: WorkflowV3['steps']) => ({
  handler: 'workflow:inner',
  payload: { workflow: { version: 3, steps } },
});
const PAY = nest({ charge: { task: act('charge') }, refund: { undoes: 'charge', task: act('refund') } });

test.each<[string, WorkflowV3['steps']]>([
  ['allowFailure', { pay: { allowFailure: true, task: PAY } }],
  ['failuresMax', { pay: { each: [1], failuresMax: 1, task: PAY } }],
  ['allowFailure of a workflow further out', { pay: { allowFailure: true, task: nest({ pay: { task: PAY } }) } }],
])('%s does not pass the failed undo of a nested workflow, and a retry completes it', async (_, steps) => {
  const { run } = prepare({ ...steps, ship: { after: 'pay', task: act('ship') } });
  expect(await run(['charge', 'refund'])).toBe('failed: charge refund');
  expect(await run(['refund'])).toBe('failed: refund');
  expect(await run(['charge'])).toBe('succeeded: refund charge refund ship');
});

test('a fallback does not replace a nested workflow until its undo has completed', async () => {
  const { run, readStates } = prepare({ card: { task: PAY }, wallet: { fallbackFor: 'card', task: act('wallet') } });
  expect(await run(['charge', 'refund'])).toBe('failed: charge refund');
  expect(await readStates()).toBe('failed upstream_failed');
  expect(await run(['charge'])).toBe('succeeded: refund charge refund wallet');
});

test.each([{}, { shards: 1 }])(
  'allowFailure does not pass the failed undo of a durable handler with %j',
  async (more) => {
    const { run } = prepare({
      pay: { allowFailure: true, task: { handler: 'pay', ...more } },
      ship: { after: 'pay', task: act('ship') },
    });
    expect(await run(['confirm', 'refund'])).toBe('failed: charge confirm refund');
  },
);

test('a retry with a corrected definition runs the new steps, and repeats a changed one on request', async () => {
  const steps = {
    fetch: { task: act('fetch') },
    build: { after: 'fetch', task: act('build', 1) },
    ship: { after: 'build', task: act('ship') },
  };
  const { run, readStates } = prepare(steps);
  expect(await run(['ship'])).toBe('failed: fetch build(1) ship');
  const fixed = {
    ...steps,
    build: { task: act('build', 2), after: 'fetch' },
    mail: { after: 'ship', task: act('mail') },
  };
  const workflow = { version: 3, steps: fixed } as const;
  await expect(run([], { workflow })).rejects.toMatchObject({ code: 'retry_refused' });
  expect(await run(['mail'], { workflow, from: 'build' })).toBe('failed: build(2) ship mail');
  expect(await run([], { workflow })).toBe('succeeded: mail');
  expect(await readStates()).toBe('succeeded succeeded succeeded succeeded');
});
