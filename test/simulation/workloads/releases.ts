import { sleep } from '@reeve/base/timers';
import type { RunContext } from '@reeve/sdk';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk-core/handlers';
import { actionsOn } from '../action.ts';
import type { Recorder } from '../recorder.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Client } from './client.ts';

/** The worker without a release, which alone serves the queue `tools`. */
export const TOOLS_WORKER = 'wt';
/** Followed by the number of a release, this names a worker that takes only the tasks pinned to it. */
export const KEEPER_PREFIX = 'wk';

const TOOLS = 'tools';

interface Flow {
  /** How long its steps and children take. */
  readonly ms: number;
  readonly sleepMs: number;
  /** 1: its first attempt fails. 2: all attempts fail until the task is retried by hand. */
  readonly fails: number;
}

/** The release on which the parent of a child was running when it submitted it. */
interface Part extends Pick<Flow, 'ms'> {
  readonly from: string | undefined;
}

/** Returns the options of a worker in a run with releases. @param number the release that the worker runs */
export function toReleaseOptions(name: string, number: number, recorder: Recorder) {
  const release = name === TOOLS_WORKER ? undefined : `v${number}`;
  const pinnedOnly = name.startsWith(KEEPER_PREFIX);
  const record = ({ taskId, fence }: Pick<RunContext, 'taskId' | 'fence'>, from?: string) => {
    recorder.pins.passes.push({ taskId, fence, release, pinnedOnly, from });
    recorder.trace(name, `${taskId} runs on ${release}`);
  };
  const part = ({ ms, from }: Part, context: RunContext) => {
    record(context, from);
    return sleep(ms, { signal: context.signal });
  };
  const run = async ({ ms, sleepMs, fails }: Flow, context: DurableHandlerContext) => {
    record(context);
    await context.step('first', () => sleep(ms));
    const payload = { ms, from: release };
    const own = await context.submit('release-part', payload, { childKey: 'own', delayMs: sleepMs });
    const tool = await context.submit('release-tool', payload, { childKey: 'tool', queue: TOOLS });
    await context.sleep('pause', sleepMs);
    await Promise.all([own.finished(), tool.finished()]);
    const runs = recorder.ledger.tasks.get(context.taskId)?.runs ?? [];
    if (runs.length === 1 && (fails === 2 || (fails === 1 && runs[0]?.failures === 0)))
      throw new SimulationError('handler_failed', 'planned');
    await context.sleep('rest', sleepMs);
  };
  if (release === undefined) return { queues: [TOOLS], handlers: { 'release-tool': part } };
  const flows = { 'release-pinned': durableHandler({ pinned: true, run }), 'release-free': durableHandler({ run }) };
  return { release, pinnedOnly, queues: ['default'], handlers: { ...flows, 'release-part': part } };
}

/**
 * A durable task with a child that its release serves, and one that it does not. An operator may move it after `moveMs`:
 * to the newest release (1), or by unpinning it (2). If it fails, it is retried, from the start if `fresh`.
 */
export const releaseStory = actionsOn<Client, Promise<unknown>>()(
  {
    pinned: [1, 1, 1, 0],
    ms: [5, 0, 300],
    sleepMs: [2_500, 50],
    fails: [0, 1, 2],
    fresh: [0, 1],
    move: [0, 0, 1, 2],
    moveMs: [1_500, 10, 300, 2_520],
  },
  async (client, { pinned, fresh, move, moveMs, ...flow }) => {
    const task = await client.submitNamed(pinned === 1 ? 'release-pinned' : 'release-free', flow satisfies Flow, {
      retries: 1,
      backoffMs: 50,
    });
    if (move > 0) await sleep(moveMs).then(() => client.repin(task, move === 1 ? 'newest' : 'none'));
    const { status } = await client.finished(task);
    if (status?.outcome === 'succeeded') return;
    await client.call('retry', task, { fresh: fresh === 1 });
    await client.finished(task);
  },
);
