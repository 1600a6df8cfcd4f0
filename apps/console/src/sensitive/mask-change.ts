import { timeoutSignal } from '@reeve/base/timers';
import type { TaskChange } from '@reeve/sdk';
import type { ConsoleState } from '../console-state.ts';
import { maskView } from './open-masker.ts';
import type { Marked } from './reveal.ts';
import { TaskMasker } from './task-masker.ts';

type Finished = Extract<TaskChange, { readonly kind: 'finished' }>;

const READ_MS_MAX = 3_000;
const EVERYTHING = { payload: [[]], result: [[]], published: [[]] };

/** Masks the status in a task event. If the task or its paths cannot be read, it masks every value. Never rejects. */
export async function maskChange(state: ConsoleState, change: Finished): Promise<Marked<Finished>> {
  const mask = (masker: TaskMasker) => ({ ...change, status: masker.maskStatus(change.status), masked: true as const });
  try {
    const signal = timeoutSignal(READ_MS_MAX);
    const report = await state.reeve.task(change.taskId).describe({ signal });
    return (await maskView({ state }, report, mask)) ?? change;
  } catch {
    return mask(new TaskMasker(EVERYTHING));
  }
}
