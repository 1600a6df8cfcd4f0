import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { test } from 'node:test';
import { startReeve } from 'reeve/testing';
import { ingest, protectProvider } from '../src/ingest.ts';
import { INPUTS_MAX, startProvider, toVector } from './provider.ts';

const { count, outageAt, outageMs, killAt } =
  process.env.INGEST_SIZE === 'full'
    ? { count: 15_000, outageAt: 50, outageMs: 60_000, killAt: 20 }
    : { count: 1_500, outageAt: 8, outageMs: 2_000, killAt: 4 };
const BAD = 10;
const TENANTS = ['acme', 'globex', 'initech'];
const WORKER = `${import.meta.dirname}/../src/worker.ts`;

const chunks = Array.from({ length: count }, (_, at) => {
  const tenant = TENANTS[at % TENANTS.length] as string;
  return { tenant, text: at % (count / BAD) === 7 ? '' : `${tenant} chunk ${at}` };
});

test(`four workers embed ${count} chunks through a kill and an outage`, { timeout: outageMs + 180_000 }, async (t) => {
  await using cluster = await startReeve();
  const { reeve } = cluster;
  const workers: ChildProcess[] = [];
  t.after(() => workers.map((worker) => worker.kill('SIGKILL')));
  // Kills a worker that waits for a response.
  const killBusyWorker = async () => {
    const busy = (await reeve.workers()).find(({ assigned }) => assigned > 0);
    (workers.find(({ pid }) => pid === busy?.record?.pid) ?? workers[0])?.kill('SIGKILL');
  };
  const onRequest = (number: number) => number === killAt && void killBusyWorker();
  using provider = await startProvider({ requestsPerSecond: 6, outageAt, outageMs, onRequest });
  await protectProvider(reeve, 5);
  const env = { ...process.env, REEVE_CONNECT: cluster.connect, EMBEDDING_API: provider.url };
  for (let started = 0; started < 4; started += 1)
    workers.push(spawn(process.execPath, [WORKER], { env, stdio: 'ignore' }));

  const statuses = await Promise.all((await ingest(reeve, chunks)).map((task) => task.finished()));

  const { requests } = provider;
  const sent = requests.reduce((sum, { inputs }) => sum + inputs.length, 0);
  const fullness = sent / (requests.length * INPUTS_MAX);
  const countRequests = (wanted: number) => requests.filter(({ status }) => status === wanted).length;
  const moved = statuses.filter(({ history }) => history?.some(({ code }) => code === 'worker_lost')).length;
  t.diagnostic(`${requests.length} requests, ${(100 * fullness).toFixed(1)} % full`);
  t.diagnostic(
    `${countRequests(503)} in the outage, ${countRequests(429)} over the rate; ${moved} tasks lost their worker`,
  );
  assert.deepEqual(
    statuses.map(({ outcome, result, error }) => (outcome === 'succeeded' ? result : error?.message)),
    chunks.map(({ text }) => (text === '' ? 'Empty input' : toVector(text))),
  );
  assert.ok(fullness >= 0.9);
  assert.ok(countRequests(503) > 0);
  assert.equal(workers.filter(({ signalCode }) => signalCode === 'SIGKILL').length, 1);
  assert.ok(requests.every(({ tenant, inputs }) => inputs.every((text) => text === '' || text.startsWith(tenant))));
});
