import { sleep } from '@reeve/base/timers';
import { newTaskId } from '@reeve/sdk';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk/handlers';
import { actionsOn } from '../action.ts';
import type { Moment } from '../history.ts';
import type { Recorder } from '../recorder.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

/** What a task does before or after the point of the change. */
export const STAGES = ['nothing', 'step', 'sleep', 'signal', 'child', 'backoff'] as const;

export interface Checkout {
  readonly before: (typeof STAGES)[number];
  readonly after: (typeof STAGES)[number];
  readonly ms: number;
}

/** One pass through either version of the handler. */
export interface CheckoutPass {
  readonly taskId: string;
  readonly payload: Checkout;
  readonly attempt: number;
  readonly isNew: boolean;
  readonly start: Moment;
  /** When the old code got to the point, or the new code had its answer. */
  passed?: Moment;
  answer?: boolean;
}

/** The state of the code that workers load when they start. */
export interface Deployments {
  isDeployed: boolean;
  readonly passes: CheckoutPass[];
}

const STAGE_NUMBERS = [...STAGES.keys()];

/** A durable task that waits before and after the point at which the new code calls `changed()`. */
export const checkoutStory = story(
  { before: STAGE_NUMBERS, after: STAGE_NUMBERS.slice(1), ms: [100, 900, 2_600] },
  async (client, { before, after, ms }) => {
    const payload = { before: STAGES[before], after: STAGES[after], ms };
    await client.finished(await client.reeve.submit('checkout', payload, { id: newTaskId() }));
  },
);

/** Changes the code of the workers that start from now on. */
export const deployStory = story({}, async (client) => client.deploy());

/** Returns the version of the handler that is deployed. */
export function loadCheckout(recorder: Recorder) {
  const { isDeployed: isNew, passes } = recorder.deployments;
  const begin = async (payload: Checkout, context: DurableHandlerContext) => {
    const pass: CheckoutPass = {
      taskId: context.taskId,
      payload,
      attempt: context.attempt,
      isNew,
      start: recorder.now(),
    };
    passes.push(pass);
    await runStage(context, 'before', payload);
    return pass;
  };
  const runOld = async (payload: Checkout, context: DurableHandlerContext) => {
    const pass = await begin(payload, context);
    pass.passed = recorder.now();
    await runStage(context, 'old', payload);
  };
  const runNew = async (payload: Checkout, context: DurableHandlerContext) => {
    const pass = await begin(payload, context);
    pass.answer = await context.changed('pricing');
    pass.passed = recorder.now();
    await runStage(context, pass.answer ? 'new' : 'old', payload);
  };
  return durableHandler({ run: isNew ? runNew : runOld });
}

async function runStage(context: DurableHandlerContext, name: string, { before, after, ms }: Checkout): Promise<void> {
  const stage = name === 'before' ? before : after;
  if (stage === 'step') await context.step(name, ({ signal }) => sleep(ms, { signal }));
  if (stage === 'sleep') await context.sleep(name, ms);
  if (stage === 'signal') await context.waitForSignal(name, { timeout: ms });
  if (stage === 'child') await (await context.submit('work', { ms, part: name }, { childKey: name })).finished();
  if (stage === 'backoff') await context.step(name, failOnce, { retries: 1, backoff: ms });
}

function failOnce({ attempt }: { readonly attempt: number }): void {
  if (attempt === 1) throw new SimulationError('handler_failed', 'The first try fails.');
}
