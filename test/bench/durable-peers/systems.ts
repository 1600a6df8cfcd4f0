import { once } from 'node:events';
import { createServer } from 'node:http2';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { freePort } from '@reeve/testkit';
import { CHECKOUT, loadBundle } from '../bundle.ts';
import { servePostgres } from '../workloads/postgres-server.ts';
import type { ProcessGroup } from '../workloads/process-group.ts';
import { ReeveSystem } from '../workloads/reeve-system.ts';

export const IN_FLIGHT = 100;

/** Runs one durable function with this many steps, and returns how many it ran. */
type Flow = (steps: number) => Promise<unknown>;

type Step = (name: string, run: () => Promise<number>) => Promise<number>;

interface DurableSystem {
  readonly title: string;
  /** The optional packages that it needs. */
  readonly packages: readonly string[];
  /** Starts its servers, which sync every write. @param directory where its packages are installed */
  start(group: ProcessGroup, directory: string): Promise<Flow>;
}

// The parts of the peers that the benchmark uses. They are optional installs, so their own types are not available.
interface Dbos {
  registerWorkflow(flow: Flow, options: object): Flow;
  runStep(run: () => Promise<number>, options: object): Promise<number>;
  setConfig(config: object): void;
  launch(): Promise<void>;
}

interface Restate {
  service(definition: object): object;
  createEndpointHandler(options: object): () => void;
}

interface RestateClients {
  connect(options: object): { serviceClient(service: object): { flow: Flow } };
}

export const SYSTEMS = {
  reeve: { title: 'Reeve', packages: [], start: startReeve },
  dbos: { title: 'DBOS', packages: ['@dbos-inc/dbos-sdk'], start: startDbos },
  restate: {
    title: 'Restate',
    packages: ['@restatedev/restate-server', '@restatedev/restate-sdk', '@restatedev/restate-sdk-clients'],
    start: startRestate,
  },
} satisfies Record<string, DurableSystem>;

export type SystemName = keyof typeof SYSTEMS;

async function runSteps(steps: number, step: Step): Promise<number> {
  let total = 0;
  for (let n = 0; n < steps; n += 1) total += await step(`step-${n}`, async () => 1);
  return total;
}

function load<T>(directory: string, name: string): T {
  return createRequire(join(directory, 'package.json'))(name) as T;
}

async function startReeve(group: ProcessGroup): Promise<Flow> {
  const address = await new ReeveSystem(CHECKOUT, 'one').serve(group);
  const { connect, durableHandler, runWorker } = await loadBundle();
  const flow = durableHandler({ run: (steps: number, { step }) => runSteps(steps, (name, run) => step(name, run)) });
  await runWorker({ connect: address, handlers: { flow }, concurrency: IN_FLIGHT, signals: [] });
  const reeve = await connect({ connect: address });
  return async (steps) => (await reeve.submit('flow', steps)).result();
}

/** The workflow is called directly, without a queue, which is the fastest way to use DBOS. */
async function startDbos(group: ProcessGroup, directory: string): Promise<Flow> {
  const systemDatabaseUrl = await servePostgres(group);
  const { DBOS } = load<{ DBOS: Dbos }>(directory, '@dbos-inc/dbos-sdk');
  const flow = DBOS.registerWorkflow((steps) => runSteps(steps, (name, run) => DBOS.runStep(run, { name })), {
    name: 'flow',
  });
  DBOS.setConfig({
    name: 'bench',
    systemDatabaseUrl,
    systemDatabasePoolSize: 20,
    runAdminServer: false,
    logLevel: 'error',
  });
  await DBOS.launch();
  return flow;
}

async function startRestate(group: ProcessGroup, directory: string): Promise<Flow> {
  const [node, ingress, admin, endpoint] = [await freePort(), await freePort(), await freePort(), await freePort()];
  const binary = join(directory, `node_modules/@restatedev/restate-server-linux-${process.arch}/bin/restate-server`);
  const flags = `--listen-mode tcp --bind-ip 127.0.0.1 --advertised-host 127.0.0.1 --bind-port ${node} --default-num-partitions 2`;
  const env = {
    DO_NOT_TRACK: '1',
    RESTATE_DISABLE_TELEMETRY: 'true',
    RESTATE_INGRESS__BIND_PORT: `${ingress}`,
    RESTATE_ADMIN__BIND_PORT: `${admin}`,
  };
  group.spawn('server', [binary, '--base-dir', group.directory, '--log-filter', 'error', ...flags.split(' ')], { env });
  Object.assign(process.env, { RESTATE_LOGGING: 'ERROR' });
  const restate = load<Restate>(directory, '@restatedev/restate-sdk');
  const flow = (context: { run: Step }, steps: number) => runSteps(steps, (name, run) => context.run(name, run));
  const service = restate.service({ name: 'bench', handlers: { flow } });
  await once(
    createServer(restate.createEndpointHandler({ services: [service] })).listen(endpoint, '127.0.0.1'),
    'listening',
  );
  const body = JSON.stringify({ uri: `http://127.0.0.1:${endpoint}` });
  const register = () =>
    fetch(`http://127.0.0.1:${admin}/deployments`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
    });
  await group.until('Restate', async () => (await register().catch(() => undefined))?.ok === true);
  const { connect } = load<RestateClients>(directory, '@restatedev/restate-sdk-clients');
  const client = connect({ url: `http://127.0.0.1:${ingress}` }).serviceClient(service);
  await group.until('the Restate service', async () => (await client.flow(1).catch(() => 0)) === 1);
  return (steps) => client.flow(steps);
}
