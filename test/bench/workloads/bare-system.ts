import { randomUUID } from 'node:crypto';
import { type Client, connect } from '@reeve/client';
import { CHECKOUT } from '../bundle.ts';
import type { ProcessGroup } from './process-group.ts';
import { ReeveSystem } from './reeve-system.ts';
import { type BenchTask, PAYLOAD, type Producer, type System, type WorkerOptions } from './system.ts';

const FOLDERS = ['/tasks', '/assignments', '/statuses', '/chains'];
const STATUS = Buffer.from(JSON.stringify({ state: 'succeeded' }));

/**
 * The least that a lone task can cost on Reeve's coordinator: its two transactions, sent by the plain client. There is no
 * master, no check of a grant, no validation, no attempt and no clean-up, and a parent runs its children itself.
 */
export class BareSystem implements System {
  async serve(group: ProcessGroup): Promise<string> {
    const address = await new ReeveSystem(CHECKOUT, 'one').startCoordinators(group);
    const client = await connect({ servers: address });
    await client.multi(FOLDERS.map((path) => ({ op: 'create', path })));
    await client.close();
    return address;
  }

  async connect(address: string): Promise<Producer> {
    const client = await connect({ servers: address });
    const refuse = () => Promise.reject(new RangeError('The bare writes take only one task at a time'));
    return {
      add: (task) => submit(client, `/assignments/${randomUUID()}`, task),
      addAll: refuse,
      fanOut: refuse,
      chain: (length) => client.create(`/chains/${randomUUID()}`, Buffer.from(`${length}`)),
      close: () => client.close(),
    };
  }

  async loadWorker({ address, handlers }: WorkerOptions): Promise<() => Promise<unknown>> {
    return async () => {
      const client = await connect({ servers: address });
      const onCreated = (folder: string, run: (path: string, value: unknown) => Promise<unknown>) =>
        client.watch(folder, 'persistent_recursive', async ({ type, path, content }) => {
          if (type === 'created') await run(path, JSON.parse(`${(content ?? (await client.getData(path))).data}`));
        });
      await onCreated('/assignments', (path, value) => {
        const { handler, payload } = value as BenchTask;
        if (handler === 'timed') handlers.timed(payload as { readonly at: number });
        else handlers.noop();
        return finish(client, path);
      });
      await onCreated('/chains', async (_, length) => {
        for (let link = 0; link < Number(length); link += 1) {
          // Outside the watched folders, so that a child causes no event.
          const assignment = `/${randomUUID()}`;
          await submit(client, assignment, { handler: 'noop', payload: PAYLOAD });
          handlers.noop();
          await finish(client, assignment);
        }
      });
    };
  }
}

const toId = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

function submit(client: Client, assignment: string, task: BenchTask): Promise<unknown> {
  const data = Buffer.from(JSON.stringify(task));
  return client.multi([
    { op: 'create', path: assignment, data },
    { op: 'create', path: `/tasks/${toId(assignment)}`, data },
  ]);
}

function finish(client: Client, assignment: string): Promise<unknown> {
  return client.multi([
    { op: 'create', path: `/statuses/${toId(assignment)}`, data: STATUS },
    { op: 'delete', path: assignment },
  ]);
}
