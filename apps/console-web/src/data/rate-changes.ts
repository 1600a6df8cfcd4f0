import { put, remove } from './api.ts';
import { lastChange } from './queue-changes.ts';

export interface RateTarget {
  readonly kind: 'queue' | 'handler' | 'key';
  readonly name: string;
}

interface Rate {
  readonly rate: string;
  readonly burst?: number;
}

export interface RateLimit extends RateTarget, Required<Rate> {}

/** Sets a rate limit, or removes it if `next` is undefined, and records how to undo that. @throws RequestError */
export async function changeRate(
  { kind, name }: RateTarget,
  { before, next }: { readonly before: Rate | undefined; readonly next: Rate | undefined },
): Promise<void> {
  const path = `/rates/${kind}/${encodeURIComponent(name)}`;
  const apply = (to: Rate | undefined): Promise<unknown> =>
    to === undefined ? remove(path) : put(path, { rate: to.rate, burst: to.burst });
  await apply(next);
  const text = `Rate limit for ${kind} ${name} ${next === undefined ? 'removed' : `set to ${next.rate}`}.`;
  lastChange.set({ text, undo: () => apply(before) });
}
