import { sleep } from '@reeve/base/timers';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk-core/handlers';
import type { Recorder } from '../recorder.ts';
import { SimulationError } from '../simulation-error.ts';
import { type Checkout, type CheckoutPass, REPAIR_STEPS, type RepairEffect } from './deployment-records.ts';

export function loadRepair({ repairEffects }: Recorder) {
  return durableHandler({
    run: async (_: null, { taskId, step, submit }) => {
      for (const name of REPAIR_STEPS) {
        const note = (kind: RepairEffect['kind'], key: string) =>
          void repairEffects.push({ taskId, step: name, kind, key });
        await step(name, ({ idempotencyKey }) => note('step', idempotencyKey));
        const child = await submit('work', { ms: 5, part: name }, { childKey: name });
        note('child', child.taskId);
        await child.result();
      }
    },
  });
}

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
      executed: [],
    };
    passes.push(pass);
    await runStage(context, 'before', pass);
    return pass;
  };
  const runOld = async (payload: Checkout, context: DurableHandlerContext) => {
    const pass = await begin(payload, context);
    pass.passed = recorder.now();
    await runStage(context, 'old', pass);
  };
  const runNew = async (payload: Checkout, context: DurableHandlerContext) => {
    const pass = await begin(payload, context);
    pass.answer = await context.changed('pricing');
    pass.passed = recorder.now();
    await runStage(context, pass.answer ? 'new' : 'old', pass);
  };
  return durableHandler({ run: isNew ? runNew : runOld });
}

async function runStage(
  context: DurableHandlerContext,
  name: string,
  { payload, executed }: CheckoutPass,
): Promise<void> {
  const { before, after, ms } = payload;
  const stage = name === 'before' ? before : after;
  const execute = ({ signal }: { readonly signal: AbortSignal }) => {
    executed.push(name);
    return sleep(ms, { signal });
  };
  if (stage === 'step') await context.step(name, execute);
  if (stage === 'sleep') await context.sleep(name, ms);
  if (stage === 'signal') await context.waitForSignal(name, { timeout: ms });
  if (stage === 'child') await (await context.submit('work', { ms, part: name }, { childKey: name })).finished();
  if (stage === 'backoff') await context.step(name, failOnce, { retries: 1, backoff: ms });
}

function failOnce({ attempt }: { readonly attempt: number }): void {
  if (attempt === 1) throw new SimulationError('handler_failed', 'The first try fails.');
}
