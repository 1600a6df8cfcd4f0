import type { Client } from '@reeve/client';
import type { Reeve } from '@reeve/sdk';
import { configPath } from '../commands/config/config-access.ts';
import { atPlatform, type Context, withClient, withReeve } from '../context.ts';
import { describeWork } from '../output/format.ts';
import type { Candidate } from './cursor.ts';
import type { NameKind } from './name-kinds.ts';

/** Nobody chooses among more tasks than these, the newest. */
const TASKS_MAX = 100;

/** Asks the running Reeve for names. `typed` is how the name begins. */
type Ask = (context: Context, typed: string) => Promise<readonly Candidate[]>;

const askers: Readonly<Record<NameKind, () => Promise<Ask>>> = {
  task: () => askReeve(tasksOf),
  task_queue: () => askReeve(taskQueuesOf),
  handler: () => askReeve(handlersOf),
  schedule: () => askReeve(schedulesOf),
  time_zone: async () => async () => asCandidates(['UTC', ...Intl.supportedValuesOf('timeZone')]),
  fleet: () => askFolder('fleets'),
  host: () => askHosts(),
  namespace: () => askNamespaces(),
  config_key: () => askConfiguration((key) => key),
  config_assignment: () => askConfiguration((key) => `${key}=`),
  znode: () => askClient(znodesBeside),
  locks: () => askFolder('locks'),
  semaphores: () => askFolder('semaphores'),
  elections: () => askFolder('elections'),
  barriers: () => askFolder('barriers'),
  queues: () => askFolder('queues'),
  services: () => askFolder('services'),
};

/** Loads what it takes to ask for names of a kind: that is slow on a busy machine, and no waiting for Reeve. */
export function askerOf(kind: NameKind): Promise<Ask> {
  return askers[kind]();
}

async function askReeve(read: (reeve: Reeve) => Promise<readonly Candidate[]>): Promise<Ask> {
  await import('@reeve/sdk/reeve');
  return (context) => withReeve(context, read);
}

async function askClient(read: (client: Client, typed: string) => Promise<readonly Candidate[]>): Promise<Ask> {
  await import('@reeve/client');
  return (context, typed) => withClient(context, (client) => read(client, typed));
}

async function askFolder(name: string): Promise<Ask> {
  await import('@reeve/client');
  return (context) =>
    withClient(context, async (client) => asCandidates(await client.getChildren(`${context.settings.root}/${name}`)));
}

async function askHosts(): Promise<Ask> {
  const [{ hostsOf }] = await Promise.all([import('../commands/fleets/hosts-actions.ts'), import('@reeve/client')]);
  return (context) =>
    withClient(context, async (client) => asCandidates((await hostsOf(context, client)).map(({ host }) => host)));
}

async function askNamespaces(): Promise<Ask> {
  const [{ NamespaceStore }] = await Promise.all([import('@reeve/task-store'), import('@reeve/client')]);
  return (context) =>
    withClient(atPlatform(context), async (client) =>
      asCandidates(await new NamespaceStore(client, context.settings.place.root).names()),
    );
}

async function askConfiguration(wordOf: (key: string) => string): Promise<Ask> {
  const [{ ConfigReader }] = await Promise.all([import('@reeve/configuration'), import('@reeve/client')]);
  return (context) =>
    withClient(context, async (client) => {
      const values = await new ConfigReader(client, { path: configPath(context.settings) }).read();
      return asCandidates(values.map(({ key }) => wordOf(key)));
    });
}

async function tasksOf(reeve: Reeve): Promise<readonly Candidate[]> {
  const { tasks } = await reeve.list({ limit: TASKS_MAX });
  return tasks.map(({ taskId, state, spec }) => ({
    word: taskId,
    about: spec === undefined ? state : `${state}: ${describeWork(spec)}`,
  }));
}

/** Queues that workers take from, or that tasks were submitted to. */
async function taskQueuesOf(reeve: Reeve): Promise<readonly Candidate[]> {
  const [workers, { tasks }] = await Promise.all([reeve.workers(), reeve.list({ limit: TASKS_MAX })]);
  return asCandidates([
    ...workers.flatMap(({ record }) => record?.queues ?? []),
    ...tasks.flatMap(({ spec }) => spec?.queue ?? []),
  ]);
}

async function handlersOf(reeve: Reeve): Promise<readonly Candidate[]> {
  return asCandidates((await reeve.workers()).flatMap(({ record }) => record?.handlers ?? []));
}

async function schedulesOf(reeve: Reeve): Promise<readonly Candidate[]> {
  return asCandidates(await reeve.schedules.names());
}

/** The znodes in the folder that a path has come to. */
async function znodesBeside(client: Client, typed: string): Promise<readonly Candidate[]> {
  const folder = typed.slice(0, typed.lastIndexOf('/') + 1);
  if (folder === '') return [{ word: '/' }];
  const names = await client.getChildren(folder === '/' ? folder : folder.slice(0, -1));
  return asCandidates(names.map((name) => folder + name));
}

function asCandidates(words: readonly string[]): readonly Candidate[] {
  return [...new Set(words)].toSorted().map((word) => ({ word }));
}
