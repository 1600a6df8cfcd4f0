import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

/**
 * A workflow that is suspended for a task, a signal and a sleep. The signal step has no timeout, so the workflow finishes
 * only if no wake-up is lost. It suspends after about 2 s, and the signal arrives before, during or after that.
 */
export const workflowWaitsStory = story(
  {
    ms: [20, 2_040, 2_500],
    signalMs: [0, 2_060, 2_100, 3_000],
    sleepMs: [50, 2_200],
    cancelMs: [0, 0, 500, 2_080, 3_500],
  },
  async (client, { ms, signalMs, sleepMs, cancelMs }) => {
    const task = (part: string, taskMs = 0) => ({ handler: 'work', payload: { ms: taskMs, part } });
    const steps = {
      first: { task: task('first', ms) },
      approve: { after: 'first', signal: 'go' },
      pause: { after: 'approve', sleep: sleepMs },
      second: { after: 'pause', task: task('second') },
      cleanup: { after: 'second', run: 'finished', task: task('cleanup') },
    } as const;
    const workflow = await client.reeve.workflows.submit('waits', { steps }, null);
    let isCancelled = false;
    const cancel = async () => {
      await sleep(cancelMs);
      isCancelled = true;
      await client.call('cancel', workflow);
    };
    const signal = async () => {
      await sleep(signalMs);
      await workflow.sendSignal('go').catch((error: unknown) => {
        const isStopped = isCancelled && codeOf(error) === 'wait_closed';
        if (codeOf(error) !== 'task_finished' && codeOf(error) !== 'task_unknown' && !isStopped) throw error;
      });
    };
    await Promise.all([signal(), cancelMs > 0 && cancel()]);
    await client.finished(workflow);
  },
);
