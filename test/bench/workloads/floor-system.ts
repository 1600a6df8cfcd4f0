import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FloorLink, KIND, type Kind } from './floor-link.ts';
import type { ProcessGroup, Role } from './process-group.ts';
import type { Producer, System, WorkerOptions } from './system.ts';

const SERVER_SCRIPT = fileURLToPath(new URL('./floor-main.js', import.meta.url));

/**
 * The least that a lone task can cost with Reeve's design: a client, a store, a master and a worker that pass 200-byte
 * messages, with a synced write for the submit, the assignment and the status. It takes one submit at a time.
 */
export class FloorSystem implements System {
  async serve(group: ProcessGroup): Promise<string> {
    const port = await startServer(group, 'server', ['store', join(group.directory, 'log')]);
    return await startServer(group, 'master', ['master', port]);
  }

  async connect(address: string): Promise<Producer> {
    const waiters = new Map<Kind, () => void>();
    const link = await FloorLink.subscribe(Number(address), KIND.finish, (kind) => waiters.get(kind)?.());
    const submit = (until: Kind, at = 0) =>
      new Promise<void>((resolve) => {
        waiters.set(until, resolve);
        link.send(KIND.submit, at);
      });
    const refuse = () => Promise.reject(new RangeError('The floor takes only one task at a time'));
    return {
      add: ({ payload }) => submit(KIND.ack, (payload as { readonly at?: number }).at),
      addAll: refuse,
      fanOut: refuse,
      chain: async (length) => {
        for (let step = 0; step < length; step += 1) await submit(KIND.finish);
      },
      close: async () => link.close(),
    };
  }

  async loadWorker({ address, handlers }: WorkerOptions): Promise<() => Promise<unknown>> {
    return async () => {
      const link: FloorLink = await FloorLink.subscribe(Number(address), KIND.assign, (kind, at) => {
        if (kind !== KIND.assign) return;
        if (at === 0) handlers.noop();
        else handlers.timed({ at });
        link.send(KIND.finish);
      });
    };
  }
}

async function startServer(group: ProcessGroup, role: Role, args: readonly string[]): Promise<string> {
  let port: string | undefined;
  group.fork(role, SERVER_SCRIPT, args).once('message', (message) => {
    port = String(message);
  });
  await group.until(`the floor's ${role}`, () => port !== undefined);
  return port ?? '';
}
