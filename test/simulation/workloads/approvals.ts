import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { OpenWait } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Approval, ApprovalRun } from '../history.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

const ITEMS = 2;
const REFUSALS = new Set(['wait_closed', 'task_finished', 'task_unknown', 'invalid_argument']);
const APPROVAL = { version: 3, steps: { approve: { signal: 'approve' } }, result: { $from: 'approve.payload' } };

/**
 * A build that needs approvals, which are all sent to the root. No step has a timeout, so the workflow finishes only if
 * every accepted approval arrives.
 *
 * - The signal step is `depth` workflows below the root. With `each`, there is one such workflow per item.
 * - The approvals are sent after `signalMs`: before the nested workflow exists, while it starts, or when it is suspended.
 *   With `named`, they name the waits that the root lists.
 * - Each run gets `extra` approvals too many. A second run starts from the build, and repeats an approval of the first.
 */
export const approvalsStory = story(
  {
    depth: [0, 1, 1, 2],
    each: [0, 1],
    ms: [5, 60],
    signalMs: [0, 15, 40, 90, 2_300],
    named: [0, 0, 1],
    extra: [0, 1, 2],
  },
  async (client, { depth, each, ms, signalMs, named, extra }) => {
    const isFanOut = each === 1 && depth > 0;
    const review = depth === 0 ? { signal: 'approve' } : { task: nest(depth), ...(isFanOut && { each: [0, 1] }) };
    const steps = {
      build: { task: { handler: 'work', payload: { ms, part: 'build' } } },
      review: { after: 'build', ...review },
    };
    const result = { $from: depth === 0 ? 'review.payload' : 'review' };
    const workflow = await client.reeve.workflows.submit('approvals', { version: 3, steps, result }, null);
    const needed = isFanOut ? ITEMS : 1;
    for (const run of [0, 1]) {
      const retry = run > 0 ? await client.call('retry', workflow, { from: 'build' }) : undefined;
      if (retry?.error !== undefined) return;
      const record: ApprovalRun = { taskId: workflow.taskId, run, needed, approvals: [] };
      client.recordApprovals(record);
      const send = async (id: string, { name = 'approve', ...options }: { name?: string; wait?: OpenWait } = {}) => {
        const approval: Approval = { id, name, ...(options.wait && { wait: options.wait.name }) };
        record.approvals.push(approval);
        approval.answer = await workflow.sendSignal(name, id, { id, ...options }).then(
          ({ duplicate }) => (duplicate ? 'duplicate' : 'accepted'),
          (error: unknown) => (REFUSALS.has(codeOf(error) ?? '') ? codeOf(error) : Promise.reject(error)),
        );
      };
      await send(`${run} typo`, { name: 'aprove' });
      if (run > 0) await send('0 0');
      await sleep(signalMs);
      const waits = named === 1 ? ((await workflow.describe()).waits ?? []) : [];
      await Promise.all(waits.map((wait, at) => send(`${run} ${at}`, { wait })));
      const others = Array.from({ length: needed + extra }, (_, at) => `${run} ${at}`).slice(waits.length);
      await Promise.all(others.map((id) => send(id)));
      const { status } = await client.finished(workflow);
      if (status?.outcome !== 'succeeded') return;
      record.received = [status.result].flat();
    }
  },
);

function nest(depth: number): Record<string, unknown> {
  const workflow = depth === 1 ? APPROVAL : { steps: { inner: { task: nest(depth - 1) } }, result: { $from: 'inner' } };
  return { handler: 'workflow:review', payload: { workflow } };
}
