import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { connect } from '@reeve/client';
import { type AgentRecord, encodeRecord, FleetPaths, type FleetSpec } from '@reeve/fleets';
import { FleetStore } from '@reeve/task-store/fleets';
import { atTestEnd } from '@reeve/testkit';

const SPEC: FleetSpec = {
  handlers: ['handlers.mjs'],
  offers: [],
  commands: 'refused',
  count: 1,
  per: 'fleet',
  hosts: {},
  slots: 4,
  queues: ['default'],
  labels: {},
  env: { PASSWORD: 'hunter2' },
  secrets: {},
  memoryMb: 0,
  drainMs: 1_000,
  roll: { parallel: 1, surge: 1, healthyMs: 200, deadlineMs: 600_000, onFailure: 'stop' },
};

/**
 * Stores the fleet `images` with two revisions, and stands in for the agent of host `h1`. The agent reports the worker
 * `images-1`, whose log is `log`.
 */
export async function addFleet(servers: string, log: string): Promise<void> {
  const client = await connect({ servers });
  atTestEnd(() => client.close());
  const store = new FleetStore(client, '/reeve');
  const token = await store.ensureToken('secret');
  const server = createServer(({ url, headers }, response) => {
    const isValid = headers.authorization === `Bearer ${token}` && url?.startsWith('/logs/images-1?lines=');
    response.writeHead(isValid ? 200 : 404, { connection: 'close' }).end(log);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  atTestEnd(() => void server.close());
  const revisions = [1, 2].map((revision) => {
    return { revision, at: Date.now(), author: 'ada', spec: { ...SPEC, release: String(revision).repeat(64) } };
  });
  await store.write('images', { revisions }, undefined);
  const agent: AgentRecord = {
    host: 'h1',
    pid: 1,
    startedAt: Date.now(),
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    labels: {},
    memoryMb: 0,
    platform: 'linux-x64',
    node: process.version,
    workers: [{ name: 'images-1', fleet: 'images', revision: 2, phase: 'healthy', exits: 0 }],
  };
  await client.create(new FleetPaths('/reeve').path('agents', 'h1'), encodeRecord('agent', agent));
}
