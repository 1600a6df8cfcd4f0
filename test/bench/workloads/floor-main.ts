// The floor's server processes: `store FILE` or `master PORT`. Each sends the store's port over IPC once it is ready.
import { constants, fsyncSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { FloorLink, KIND, type Kind, MESSAGE_BYTES } from './floor-link.ts';

/** Allocated in advance, so that a synced write changes no metadata. No workload fills it. */
const LOG_BYTES = 16 * 2 ** 20;

const [role, argument = ''] = process.argv.slice(2);
process.on('disconnect', () => process.exit(0));
if (role === 'store') runStore(argument);
else await runMaster(Number(argument));

/** Syncs the messages of each turn in one write, then acknowledges and forwards them. */
function runStore(file: string): void {
  writeFileSync(file, Buffer.alloc(LOG_BYTES));
  const log = openSync(file, constants.O_WRONLY | constants.O_DSYNC);
  fsyncSync(log);
  const subscribers = new Map<number, FloorLink>();
  const pending: { readonly from: FloorLink; readonly kind: Kind; readonly value: number }[] = [];
  const commit = () => {
    writeSync(log, Buffer.alloc(pending.length * MESSAGE_BYTES, 1));
    for (const { from, kind, value } of pending.splice(0)) {
      from.send(KIND.ack);
      subscribers.get(kind)?.send(kind, value);
    }
  };
  const server = createServer((socket) => {
    const from: FloorLink = new FloorLink(socket, (kind, value) => {
      if (kind === KIND.hello) {
        subscribers.set(value, from);
        from.send(KIND.hello);
      } else if (pending.push({ from, kind, value }) === 1) setImmediate(commit);
    });
  });
  server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port));
}

async function runMaster(port: number): Promise<void> {
  const link: FloorLink = await FloorLink.subscribe(port, KIND.submit, (kind, value) => {
    if (kind === KIND.submit) link.send(KIND.assign, value);
  });
  process.send?.(port);
}
