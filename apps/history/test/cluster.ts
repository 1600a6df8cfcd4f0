import { type Client, connect } from '@reeve/client';
import { coordinatorConfig, createServer } from '@reeve/server';
import { encodeSpec, encodeStatus, type Layout } from '@reeve/tasks';
import { atTestEnd, temporaryDirectory } from '@reeve/testkit';
import type { NewRun } from '../src/database/rows.ts';

/** Starts an in-process coordinator. */
export async function startCoordinator(): Promise<{ readonly port: number; readonly client: Client }> {
  const server = await createServer(coordinatorConfig({ dataDirectory: temporaryDirectory(), port: 0, sync: 'never' }));
  atTestEnd(() => server.stop());
  const client = await connect({ servers: `127.0.0.1:${server.port}` });
  atTestEnd(() => client.close());
  return { port: server.port, client };
}

/** Writes finished tasks in one transaction, so their statuses share a zxid. */
export async function finish(client: Client, layout: Layout, runs: readonly NewRun[]): Promise<void> {
  await client.multi(
    runs.flatMap(({ taskId, spec, status }) => [
      { op: 'create', path: layout.task(taskId), data: encodeSpec(spec) },
      { op: 'create', path: layout.status(taskId), data: encodeStatus(status) },
    ]),
  );
}
