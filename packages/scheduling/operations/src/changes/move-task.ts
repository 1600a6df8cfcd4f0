import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { TaskChangesStore } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';

/** Moves one task to another queue. Returns false, changing nothing, if the task has had an attempt. */
export async function moveTask(
  { connection, layout }: ReeveSession,
  taskId: TaskId,
  { to, ...options }: CallOptions & { readonly to: string },
): Promise<boolean> {
  const moved = await connection.runGuarded(
    (client, request) => new TaskChangesStore(client, layout).move([taskId], to, request),
    options,
  );
  return moved.length > 0;
}
