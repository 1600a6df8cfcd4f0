import { afterAll, afterEach, beforeAll } from '@jest/globals';
import type { ProgramWorkerOptions, RunningWorker } from '@reeve/execution/in-process-options';
import { startReeve, type TestReeve } from '../src/testing.ts';
import { runWorker } from '../src/worker.ts';

/** Starts one server for the tests of a file. Returns a function that runs a worker on it until the end of the test. */
export function shareServer() {
  let server: TestReeve;
  const workers: RunningWorker[] = [];
  beforeAll(async () => {
    server = await startReeve();
  });
  afterEach(() => Promise.all(workers.splice(0).map((worker) => worker.stop())));
  afterAll(() => server.stop());
  return async (options: Omit<ProgramWorkerOptions, 'connect' | 'signals' | 'drainMs'>) => {
    workers.push(await runWorker({ ...options, connect: server.connect, signals: [], drainMs: 1 }));
    return server.reeve;
  };
}
