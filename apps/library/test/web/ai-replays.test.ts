import { randomUUID } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { stepCountIs, streamText, type ToolSet, tool } from 'ai';
import { z } from 'zod';
import { durableModel, durableTools } from '../../src/ai.ts';
import { runHandler } from '../../src/testing.ts';
import { apiError, callTool, createModel, finish, say } from './mock-model.ts';

interface Code {
  readonly name?: string;
  readonly schema?: z.ZodType<{ order: unknown }>;
  readonly needsApproval?: boolean;
  readonly isWrapped?: boolean;
  readonly settings?: object;
  readonly after?: (text: PromiseLike<string>, context: DurableHandlerContext) => Promise<string>;
}

const order = z.string();
const RENAMED: Code = { name: 'refundOrder' };
const STRICTER: Code = { schema: z.object({ order, reason: z.string() }) };
const INACTIVE: Code = { settings: { prepareStep: () => ({ activeTools: ['confirm'] }) } };

/** The model refunds each order with the same call id, has the user confirm, and answers with the results of the refunds. */
function createShop(orders = ['A']) {
  const paid: unknown[] = [];
  const outage = { isOn: false };
  const model = createModel((round, { prompt }) => {
    if (round < orders.length) return [callTool('refund', { order: orders[round] }), finish('tool-calls')];
    if (outage.isOn) throw apiError(400);
    if (round === orders.length) return [callTool('confirm'), finish('tool-calls')];
    const results = prompt.flatMap(({ role, content }) => (role === 'tool' ? content : [])).slice(0, -1);
    return [...say(results.map((result) => Reflect.get(Reflect.get(result, 'output'), 'value')).join()), finish()];
  });
  const execute = (input: { order: unknown }) => {
    paid.push(input.order);
    if (input.order === 'broken') throw new RangeError('No such order');
    return `paid ${input.order}`;
  };
  const confirm = tool({ inputSchema: z.object({}), needsApproval: true, execute: () => 'confirmed' });
  const deploy = ({ name = 'refund', schema, needsApproval = true, isWrapped = true, settings, after }: Code = {}) =>
    durableHandler({
      async run(_: null, context) {
        const inputSchema = schema ?? z.object({ order });
        const refund: ToolSet = { [name]: tool({ inputSchema, needsApproval, execute }) };
        const tools = {
          ...durableTools({ confirm }, context),
          ...(isWrapped ? durableTools(refund, context) : refund),
        };
        const options = { model: durableModel(model, context), tools, prompt: 'Hi', stopWhen: stepCountIs(9) };
        const { text } = streamText({ ...options, ...settings });
        return after === undefined ? text : after(text, context);
      },
    });
  return { paid, outage, model, deploy };
}

const answer = (...names: readonly string[]) => names.map((name) => ({ name, id: randomUUID() }));

describe('after a deployment', () => {
  describe.each<[string, Code]>([
    ['drops the approval', { needsApproval: false }],
    ['renames the tool', RENAMED],
    ['tightens the schema', STRICTER],
    ['deactivates the tool', INACTIVE],
    ['transforms the input', { schema: z.object({ order: order.transform((id) => `${id}-X`) }) }],
  ])('that %s', (_, code) => {
    test('the model gets the recorded output, denial and error, and no call runs again', async () => {
      const { paid, deploy } = createShop(['A', 'A', 'broken']);
      const { steps } = await runHandler(deploy(), null, { signals: answer('approve', 'reject', 'approve') });
      const run = await runHandler(deploy(code), null, { steps, signals: answer('approve') });
      expect(run.result).toMatch(/^paid A,.*not approved\.,.*No such order$/);
      expect(paid).toEqual(['A', 'broken']);
    });

    test('an open approval stays required, and can be rejected', async () => {
      const { paid, deploy } = createShop();
      const { steps } = await runHandler(deploy(), null);
      expect((await runHandler(deploy(code), null, { steps })).outcome).toBe('suspended');
      const run = await runHandler(deploy(code), null, { steps, signals: answer('reject', 'approve') });
      expect([run.result, paid]).toEqual([expect.stringContaining('not approved'), []]);
    });
  });

  test('a finished call gets no approval', async () => {
    const { paid, deploy } = createShop();
    const { steps } = await runHandler(deploy({ needsApproval: false }), null);
    const run = await runHandler(deploy(), null, { steps, signals: answer('reject') });
    expect([run.result, paid]).toEqual(['paid A', ['A']]);
  });

  test('an approval runs the input that was shown', async () => {
    const { paid, deploy } = createShop();
    const { steps } = await runHandler(deploy(), null);
    const schema = z.object({ order: order.transform((id) => `${id}-X`) });
    await runHandler(deploy({ schema }), null, { steps, signals: answer('approve') });
    expect(paid).toEqual(['A']);
  });

  test('a call that was refused stays refused', async () => {
    const { paid, deploy } = createShop();
    const { steps } = await runHandler(deploy(STRICTER), null);
    const run = await runHandler(deploy({ needsApproval: false }), null, { steps, signals: answer('approve') });
    expect([run.result, paid]).toEqual([expect.stringContaining('Invalid input'), []]);
  });

  const toDate = (ms: number): Code => ({ schema: z.object({ order: order.transform(() => new Date(ms)) }) });
  test.each<[string, Code, Code]>([
    ['the tool of an approved call is gone', {}, RENAMED],
    ['an approved input is invalid', {}, STRICTER],
    ['an approved input cannot be restored', toDate(1), toDate(2)],
    ['a tool is unwrapped', {}, { isWrapped: false, needsApproval: false }],
  ])('the task fails if %s, and continues on the earlier code', async (_, before, code) => {
    const { paid, model, deploy } = createShop();
    const { steps } = await runHandler(deploy(before), null);
    const after = (text: PromiseLike<string>) => Promise.resolve(text).catch(() => 'caught');
    const run = await runHandler(deploy({ ...code, after }), null, { steps, signals: answer('approve') });
    expect([run.error?.code, paid, model.doStreamCalls.length]).toEqual(['step_changed', [], 1]);
    await runHandler(deploy(before), null, { steps: run.steps, signals: answer('approve') });
    expect(paid).toHaveLength(1);
  });

  test('the task fails before it repeats a tool that is newly wrapped', async () => {
    const { paid, deploy } = createShop();
    const { steps } = await runHandler(deploy({ isWrapped: false, needsApproval: false }), null);
    const run = await runHandler(deploy({ needsApproval: false }), null, { steps });
    expect([run.error?.code, paid]).toEqual(['step_changed', ['A']]);
  });

  test('the task fails if stopWhen gives a recorded response to another loop', async () => {
    const { model, deploy } = createShop();
    const { steps } = await runHandler(deploy(), null, { signals: answer('approve') });
    const after: Code['after'] = async (text, context) =>
      (await text) + (await streamText({ model: durableModel(model, context), prompt: 'Sum up' }).text);
    const run = await runHandler(deploy({ settings: { stopWhen: stepCountIs(1) }, after }), null, { steps });
    expect(run.error?.code).toBe('step_changed');
  });
});

describe.each<[string, Code['after']]>([
  ['fails the task', undefined],
  ['is replaced by the handler', (text) => Promise.resolve(text).catch(() => Promise.reject(new Error('Sorry')))],
])('if a model error %s', (_, after) => {
  test.each([
    ['failed', 'approve', ['broken']],
    ['denied', 'reject', []],
  ])('no step of a %s call counts as a clean-up', async (_, signal, calls) => {
    const { paid, outage, deploy } = createShop(['broken']);
    outage.isOn = true;
    const run = await runHandler(deploy(after && { after }), null, { signals: answer(signal) });
    expect([run.outcome, paid]).toEqual(['failed', calls]);
  });
});
