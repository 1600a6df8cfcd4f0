import type { Coordination } from '@reeve/client';
import { IdScan, listAllTasks } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

export interface FamilySession {
  readonly connection: ReconnectingClient;
  readonly layout: Layout;
}

/** Returns a function that builds what the family stores need from a client. All its results share one `IdScan`. */
export function shareScan({ connection, layout }: FamilySession) {
  const scan = new IdScan((options) =>
    connection.run((client, request) => listAllTasks({ client, layout }, request), { signal: options?.signal }),
  );
  return (client: Coordination) => ({ client, layout, scan });
}
