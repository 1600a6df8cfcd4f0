import { newTaskId } from '@reeve/sdk';
import { durableHandler } from '@reeve/sdk/handlers';
import { actionsOn } from '../action.ts';
import type { Recorder } from '../recorder.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

/** The steps of the handler. Each is followed by a child with the same name. */
export const REPAIR_STEPS = ['one', 'two', 'three'] as const;

/** The execution of a step, or a child that a pass has got. */
export interface RepairEffect {
  readonly taskId: string;
  readonly step: string;
  readonly kind: 'step' | 'child';
  /** The idempotency key, or the child's id. */
  readonly key: string;
}

/** A task that succeeds, and is then retried from two of its steps in turn. With `cancels`, a plain retry follows a cancellation. */
export const repairStory = story(
  { first: [0, 1, 2], second: [0, 1, 2], cancels: [0, 0, 1] },
  async (client, { first, second, cancels }) => {
    const task = await client.reeve.submit('repair', null, { id: newTaskId() });
    for (const index of [first, second]) {
      if ((await client.finished(task)).status?.outcome !== 'succeeded') return;
      if ((await client.call('retry', task, { from: REPAIR_STEPS[index] })).error !== undefined) return;
      if (cancels === 0) continue;
      await client.call('cancel', task);
      if ((await client.finished(task)).status?.outcome === 'cancelled') await client.call('retry', task);
    }
    await client.finished(task);
  },
);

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
