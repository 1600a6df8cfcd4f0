import type { Coordination } from '@reeve/client';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { AuditWriter } from '@reeve/task-store/audit';
import { Layout } from '@reeve/tasks';
import type { AuditEvent } from '@reeve/tasks/audit';

/** Adds events to the log of the namespace at `root`. Returns false if the coordinators have not accepted them. */
export async function recordEvents(
  client: Coordination,
  root: string,
  events: readonly AuditEvent[],
): Promise<boolean> {
  const layout = new Layout(root);
  // The coordinators may hold only configuration, and no namespace with a log.
  if ((await client.exists(layout.primary)) === undefined) return true;
  const writer = new AuditWriter({ withClient: (work) => work(client), layout });
  await Promise.all(events.map((event) => writer.add(event)));
  return writer.close();
}

/** Lets `work` record events step by step, because a bulk change can take hours and may be killed. */
export async function withAuditLog<T>(
  { connection, layout }: ReeveSession,
  work: (record: (event: AuditEvent) => Promise<void>) => Promise<T>,
  onUnwritten: () => void,
): Promise<T> {
  const writer = new AuditWriter({ withClient: (write) => connection.run(write), layout });
  try {
    return await work((event) => writer.add(event));
  } finally {
    if (!(await writer.close())) onUnwritten();
  }
}
