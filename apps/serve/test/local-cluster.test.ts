import { expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';

let onSpawn = (_name: string) => {};
jest.unstable_mockModule('@reeve/command/processes/supervised-process', () => ({
  SupervisedProcess: class {
    constructor({ child }: { child: () => { name: string } }) {
      onSpawn(child().name);
    }
    ready = async () => ({ port: 1 });
  },
}));
const { LocalCluster } = await import('../src/local-cluster.ts');

test.each([
  ['coordinator', ['coordinator']],
  ['worker-1', ['coordinator', 'master-1', 'worker-1']],
  ['console', ['coordinator', 'master-1', 'worker-1', 'console']],
  ['agent', ['coordinator', 'master-1', 'worker-1', 'console', 'agent']],
])('a shutdown while %s starts prevents the later processes', async (last, expected) => {
  const stop = new AbortController();
  const spawned: string[] = [];
  onSpawn = (name) => {
    spawned.push(name);
    if (name === last) stop.abort();
  };
  const place = { dataDir: temporaryDirectory(), port: 0, host: '127.0.0.1', auth: [], tls: undefined };
  const parts = { masters: 1, workers: 1, slots: 1, handlers: [], history: false, consolePort: 1 };
  const options = { ...place, ...parts, commands: 'allowed', logLevel: 'warn', stop: stop.signal } as const;
  await new LocalCluster(options, () => {}).start();
  expect(spawned).toEqual(expected);
});
