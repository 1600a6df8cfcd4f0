import type { Client } from '@reeve/client';
import { type Context, withClient, withoutNamespace, withReeve } from '@reeve/command/context';
import { withFleets } from '@reeve/command/fleet-access';
import type { NameKind } from '@reeve/command/name-kinds';
import { describeWork } from '@reeve/command/output/format';
import type { Reeve } from '@reeve/sdk';
import { configPath } from '../commands/config/config-access.ts';
import type { Candidate } from './cursor.ts';

/** Only the newest tasks are offered. */
const TASKS_MAX = 100;

/** Fetches names from the cluster. `typed` is the prefix entered so far. */
type NameLookup = (context: Context, typed: string) => Promise<readonly Candidate[]>;

const lookups: Readonly<Record<NameKind, () => Promise<NameLookup>>> = {
  task: () => viaSdk(listTasks),
  task_queue: () => viaSdk(listTaskQueues),
  handler: () => viaSdk(listHandlers),
  schedule: () => viaSdk(listSchedules),
  time_zone: async () => async () => asCandidates(['UTC', ...Intl.supportedValuesOf('timeZone')]),
  fleet: () => childNames('fleets'),
  host: () => hostNames(),
  namespace: () => namespaceNames(),
  config_key: () => configKeys((key) => key),
  config_assignment: () => configKeys((key) => `${key}=`),
  znode: () => viaClient(listSiblingZnodes),
  locks: () => childNames('locks'),
  semaphores: () => childNames('semaphores'),
  elections: () => childNames('elections'),
  barriers: () => childNames('barriers'),
  queues: () => childNames('queues'),
  services: () => childNames('services'),
};

/**
 * Loads the lookup for a kind of name. Imports are slow on a busy machine, so they do not count towards the timeout.
 */
export function loadLookup(kind: NameKind): Promise<NameLookup> {
  return lookups[kind]();
}

async function viaSdk(read: (reeve: Reeve) => Promise<readonly Candidate[]>): Promise<NameLookup> {
  await import('@reeve/sdk/reeve');
  return (context) => withReeve(context, read);
}

async function viaClient(read: (client: Client, typed: string) => Promise<readonly Candidate[]>): Promise<NameLookup> {
  await import('@reeve/client');
  return (context, typed) => withClient(context, (client) => read(client, typed));
}

async function childNames(name: string): Promise<NameLookup> {
  await import('@reeve/client');
  return (context) =>
    withClient(context, async (client) => asCandidates(await client.getChildren(`${context.settings.root}/${name}`)));
}

async function hostNames(): Promise<NameLookup> {
  await Promise.all([import('@reeve/operations/fleets/fleets'), import('@reeve/client')]);
  return (context) =>
    withFleets(context, async (fleets) => asCandidates((await fleets.listHosts()).map(({ host }) => host)));
}

async function namespaceNames(): Promise<NameLookup> {
  const { listNamespaceRoots } = await import('@reeve/operations/namespaces/namespace-roots');
  await import('@reeve/client');
  return (context) =>
    withClient(withoutNamespace(context), async (client) =>
      asCandidates((await listNamespaceRoots(client, context.settings.place.root)).map(({ namespace }) => namespace)),
    );
}

async function configKeys(toWord: (key: string) => string): Promise<NameLookup> {
  const [{ ConfigReader }] = await Promise.all([import('@reeve/configuration'), import('@reeve/client')]);
  return (context) =>
    withClient(context, async (client) => {
      const values = await new ConfigReader(client, { path: configPath(context.settings) }).read();
      return asCandidates(values.map(({ key }) => toWord(key)));
    });
}

async function listTasks(reeve: Reeve): Promise<readonly Candidate[]> {
  const { tasks } = await reeve.list({ limit: TASKS_MAX });
  return tasks.map(({ taskId, state, spec }) => ({
    word: taskId,
    about: spec === undefined ? state : `${state}: ${describeWork(spec)}`,
  }));
}

/** Queues that workers take from or that recent tasks were submitted to. */
async function listTaskQueues(reeve: Reeve): Promise<readonly Candidate[]> {
  const [workers, { tasks }] = await Promise.all([reeve.workers(), reeve.list({ limit: TASKS_MAX })]);
  return asCandidates([
    ...workers.flatMap(({ record }) => record?.queues ?? []),
    ...tasks.flatMap(({ spec }) => spec?.queue ?? []),
  ]);
}

async function listHandlers(reeve: Reeve): Promise<readonly Candidate[]> {
  return asCandidates((await reeve.workers()).flatMap(({ record }) => record?.handlers ?? []));
}

async function listSchedules(reeve: Reeve): Promise<readonly Candidate[]> {
  return asCandidates(await reeve.schedules.names());
}

/** Lists the children of the parent path typed so far. */
async function listSiblingZnodes(client: Client, typed: string): Promise<readonly Candidate[]> {
  const parent = typed.slice(0, typed.lastIndexOf('/') + 1);
  if (parent === '') return [{ word: '/' }];
  const names = await client.getChildren(parent === '/' ? parent : parent.slice(0, -1));
  return asCandidates(names.map((name) => parent + name));
}

function asCandidates(words: readonly string[]): readonly Candidate[] {
  return [...new Set(words)].toSorted().map((word) => ({ word }));
}
