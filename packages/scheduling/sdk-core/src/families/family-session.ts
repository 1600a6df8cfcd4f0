import { deferred } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { IdScan, listAllTasks } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';
import type { Call } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';

/** Returns a function that builds what the family stores need from a client. All its results share one `IdScan`. */
export function shareScan({ connection, layout }: Session) {
  const scan = new IdScan((options) =>
    connection.run((client, request) => listAllTasks({ client, layout }, request), { signal: options?.signal }),
  );
  return (client: Coordination) => ({ client, layout, scan });
}

interface AwaitedRequest {
  readonly layout: Layout;
  readonly path: string;
  /** Explains a timeout. */
  readonly what: string;
}

/**
 * Waits until the primary has carried out a request, which it then deletes. A standby that takes over does so too. Returns
 * `unattended` as soon as no master is running.
 */
export async function awaitPrimary(
  client: Coordination,
  { layout, path, what }: AwaitedRequest,
  call: Call,
): Promise<'done' | 'unattended'> {
  for (;;) {
    const changed = deferred();
    const watch = () => changed.resolve();
    const stopListening = client.onSession(watch);
    try {
      if ((await client.exists(path, { ...call.request, watch })) === undefined) return 'done';
      const masters = await client.getChildren(layout.masters, { ...call.request, watch });
      if (masters.length === 0) return 'unattended';
      await call.until(changed.promise);
      call.check({ what });
    } finally {
      stopListening();
      // It fails if the session has ended, which also removes the watch.
      for (const watched of [path, layout.masters]) client.unwatch(watched, watch).catch(() => {});
    }
  }
}
