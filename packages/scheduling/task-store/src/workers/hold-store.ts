import type { Coordination, RequestOptions } from '@reeve/client';
import { type Completion, type Layout, toHoldPath } from '@reeve/tasks';
import { writeMulti } from '../multi-write.ts';

type Holder = Pick<Completion, 'taskId' | 'holds' | 'marks'>;

/**
 * Creates the holds and marks of completions. Call it before writing the completions, which free the keys for other tasks.
 * Refusals are harmless: an earlier try has created the hold, or the namespace is being deleted.
 */
export async function writeHolds(
  client: Coordination,
  { layout, completions }: { readonly layout: Layout; readonly completions: readonly Holder[] },
  options?: RequestOptions,
): Promise<void> {
  const items = completions.flatMap(({ taskId, holds = [], marks = [] }) => [
    ...holds.map((hold) => toHoldPath(hold, taskId)),
    ...marks,
  ]);
  const toParts = (path: string) => [{ op: 'create' as const, path: `${layout.holds}/${path}`, data: null }];
  await writeMulti(client, { items, toParts }, options);
}
