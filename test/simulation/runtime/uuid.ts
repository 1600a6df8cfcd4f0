/* Stands in for `@reeve/base/uuid`, whose module-level state would be shared by all simulated processes and runs. */
import { randomBytes } from 'node:crypto';
import { currentProcess } from './process.ts';

const lastIds = new WeakMap<object, { readonly timeMs: number; readonly sequence: number }>();

/** A UUID version 7. The ids of one process increase, also within a millisecond. */
export function v7(): string {
  const owner = currentProcess() ?? {};
  const last = lastIds.get(owner);
  const { timeMs, sequence } =
    last !== undefined && last.timeMs >= Date.now()
      ? { timeMs: last.timeMs, sequence: last.sequence + 1 }
      : { timeMs: Date.now(), sequence: Math.floor(Math.random() * 2 ** 23) };
  lastIds.set(owner, { timeMs, sequence });
  const time = timeMs.toString(16).padStart(12, '0');
  const counter = sequence.toString(16).padStart(6, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${counter.slice(0, 3)}-8${counter.slice(3)}-${randomBytes(6).toString('hex')}`;
}
