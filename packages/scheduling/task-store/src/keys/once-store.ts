import type { RequestOptions } from '@reeve/client';
import { isWorkflow, type TaskId } from '@reeve/tasks';
import { readAll, selectExisting, toSpecResult } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { addMarkers } from '../tasks/markers.ts';

/** Deleting and resubmitting ids can form a cycle, and a task that submits its successor forms an endless chain. */
const ANCESTORS_MAX = 100;

/**
 * Records with the parent of an at-most-once task, and with its ancestors, that their retry may start such work again, because
 * that work is usually deleted first. Idempotent. A refusal is no error: a full coordinator must still delete tasks.
 */
export async function markOnceAncestors(
  { client, layout }: Target,
  { parent, occasion }: { readonly parent: TaskId; readonly occasion: 'submit' | 'deletion' },
  options?: RequestOptions,
): Promise<void> {
  const unmarked: TaskId[] = [];
  let next: TaskId | undefined = parent;
  for (let depth = 0; next !== undefined && depth < ANCESTORS_MAX; depth += 1) {
    const [task, marker] = await readAll(client, [layout.task(next), layout.once(next)], options);
    const spec = toSpecResult(task);
    if (spec.kind !== 'found' || marker?.ok === true) break;
    // Until a workflow's own step is deleted, its outcome shows whether a retry would repeat it.
    if (occasion === 'deletion' || unmarked.length > 0 || !isWorkflow(spec.value)) unmarked.unshift(next);
    next = spec.value.parent;
  }
  // From the top, so that the ancestors of a marked task are always marked.
  const markers = unmarked.map((taskId) => ({ taskId, path: layout.once(taskId) }));
  await addMarkers({ client, layout }, markers);
}

export async function findOnceMarked({ client, layout }: Target, taskIds: readonly TaskId[], options?: RequestOptions) {
  return [...(await selectExisting(client, { items: taskIds, toPath: layout.once }, options))];
}
