import { patch } from './api.ts';
import { lastChange } from './queue-changes.ts';

/** A concurrency key such as `customer:42`, or a family such as `customer`, with its own limit. */
export interface LimitedName {
  readonly name: string;
  readonly own: number | undefined;
}

/** `false` removes the limit. */
interface KeysChange {
  readonly limit: number | false;
}

/** Sets a per-key concurrency limit, and records how to undo it. @throws RequestError */
export async function limitKeys({ name, own }: LimitedName, { limit }: KeysChange): Promise<void> {
  const path = `/keys/${encodeURIComponent(name)}`;
  await patch(path, { limit });
  const text = `Concurrency limit for ${name} ${limit === false ? 'removed' : `set to ${limit}`}.`;
  lastChange.set({ text, undo: () => patch(path, { limit: own ?? false }) });
}
