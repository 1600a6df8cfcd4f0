// The worker process of a workload. It reports to the benchmark over IPC, and exits with it.
import { setInterval } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadSystem } from './contender.ts';
import type { WorkerMessage, WorkerRequest } from './rig.ts';
import { type Handlers, preciseNow } from './system.ts';

const REPORT_MS = 5;

const { contender, address, concurrency, workers, batchSize } = JSON.parse(process.argv[2] ?? '') as WorkerRequest;
const send = (message: WorkerMessage) => void process.send?.(message);
let done = 0;

const handlers: Handlers = {
  noop: () => {
    done += 1;
  },
  wait: async ({ ms }) => {
    await sleep(ms);
    done += 1;
  },
  flaky: (attempt) => {
    if (attempt === 1) throw new RangeError('first attempt');
    done += 1;
  },
  timed: ({ at }) => send({ kind: 'timed', latencyMs: preciseNow() - at }),
};

const start = await (await loadSystem(contender)).loadWorker({ address, concurrency, handlers, batchSize });
setInterval(() => {
  if (done > 0) send({ kind: 'done', count: done });
  done = 0;
}, REPORT_MS);
process.on('disconnect', () => process.exit(0));
process.once('message', async () => {
  for (let started = 0; started < workers; started += 1) await start();
  send({ kind: 'started' });
});
send({ kind: 'loaded' });
