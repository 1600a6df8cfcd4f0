import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { IS_THOROUGH, startReeveCoordinator, startReeveEnsemble } from '@reeve/testkit';
import { CASE_DEADLINE_MS, type ForeignCases } from '../foreign-cases.ts';
import type { Served } from '../server-under-test.ts';
import { requireKazoo, startKazoo } from './kazoo.ts';

requireKazoo();

/** The suite mostly waits, so it is split across processes. */
const PROCESSES = 5;
const settings = { tickMs: 2_000, config: ['reconfigEnabled=true'] };

/** All single-server tests except those for SASL. */
const cases = readFileSync(new URL('./cases.txt', import.meta.url), 'utf8')
  .trim()
  .split('\n');

/** Tests that stop the server, which would disturb other tests. */
const stopping = cases.filter((name) => name.includes('::test_request_queuing_'));
/** Single-server tests that are repeated against an ensemble. */
const calm = IS_THOROUGH ? cases.filter((name) => !stopping.includes(name)) : [];
/** These share one process, because an ensemble refuses a reconfiguration while another is in progress. */
const reconfigurations = ['no_super_auth', 'bad_input', 'add_remove_observer'].map(
  (name) => `test_client.py::TestReconfig::test_${name}`,
);
const severalServers = [
  'test_client.py::TestClient::test_update_host_list',
  'test_connection.py::TestReadOnlyMode::test_read_only',
];

/** The process that runs each test. */
type Running = Map<string, ForeignCases>;

async function run(running: Running, engine: Promise<Served>, names: readonly string[]): Promise<void> {
  const program = await startKazoo(await engine, names);
  for (const name of names) running.set(name, program);
}

/** Distributes the names round-robin across the processes. */
function shares(names: readonly string[]): readonly (readonly string[])[] {
  const length = Math.min(PROCESSES, names.length);
  return Array.from({ length }, (_, n) => names.filter((_, i) => i % PROCESSES === n));
}

/** Each process gets its own server, because some tests stop it. */
async function onCoordinators(running: Running): Promise<void> {
  await Promise.all(shares(cases).map((share) => run(running, startReeveCoordinator(settings), share)));
}

/** Starts one ensemble for the tests that stop members, and one for all others. */
async function onEnsembles(running: Running): Promise<void> {
  const readOnly = ['readonlymode.enabled=true', 'localSessionsEnabled=true', 'localSessionsUpgradingEnabled=true'];
  const shaken = startReeveEnsemble({ ...settings, config: [...settings.config, ...readOnly] });
  const quiet = startReeveEnsemble({ ...settings, observers: 1, faults: 'none' });
  const undisturbed = [reconfigurations, ...shares(calm)].map((share) => run(running, quiet, share));
  await Promise.all([run(running, shaken, [...severalServers, ...stopping]), ...undisturbed]);
}

describe.each([
  ['a coordinator', cases, onCoordinators],
  ['an ensemble', [...severalServers, ...reconfigurations, ...stopping, ...calm], onEnsembles],
] as const)("kazoo's own tests against Reeve (%s):", (_, names, start) => {
  const running: Running = new Map();

  beforeAll(() => start(running), CASE_DEADLINE_MS);

  test.each(names)(
    '%s',
    async (name) => expect(await running.get(name)?.outcome(name)).toBe('passed'),
    CASE_DEADLINE_MS,
  );
});
