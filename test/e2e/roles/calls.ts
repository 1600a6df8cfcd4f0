import { Readable } from 'node:stream';
import { ignoreCodes } from '@reeve/base';
import type { Reeve, ShareableTaskHandle } from '@reeve/sdk';
import { eventually } from '@reeve/testkit';
import { WORKFLOW } from './commands.ts';

/** The caller, and the fixtures that a call can use. */
interface Caller {
  readonly session: Reeve;
  readonly role: string;
  /** Prepares what the call needs. */
  readonly operator: Reeve;
  /** The ids of a finished task and of one that never runs. */
  readonly done: string;
  readonly waiting: string;
}

type Call = (caller: Caller) => Promise<unknown>;

type Methods<T> = { [Name in keyof T]: T[Name] extends (...args: never[]) => unknown ? Name : never }[keyof T] & string;

/** The SDK's sub-APIs, such as `schedules`. */
type SubApi = Exclude<keyof Reeve & string, Methods<Reeve>>;

/** Every SDK method that contacts a coordinator. `task` does not, every role may `close`, and streams wrap `events`. */
type CallName =
  | Exclude<Methods<Reeve>, 'task' | 'close'>
  | `task.${Exclude<Methods<ShareableTaskHandle>, 'stream' | 'streamResponse'> | 'events'}`
  | { [Part in SubApi]: `${Part}.${Methods<Reeve[Part]>}` }[SubApi];

const HOURLY = { everyMs: 3_600_000, task: { argv: ['true'] } };
const NOBODY = { queue: 'nobody' };
const CANCELLED = { ...NOBODY, state: 'cancelled' } as const;
const REQUESTS = [{ argv: ['true'], ...NOBODY }];
/** Before the schedule existed. A backfill skips a tick that has run, and then needs no role. */
const PAST_HOUR = { from: '2026-01-01T00:00:00Z', until: '2026-01-01T01:00:00Z' };

/** Closing a breaker that is not open writes nothing, and so would not show who may close one. */
async function openBreaker(operator: Reeve) {
  const key = 'service:down';
  const isOpen = async () => (await operator.breakers.list()).some(({ name, open }) => name === key && open.length > 0);
  if (await isOpen()) return { key };
  await operator.breakers.set({ key }, { failures: 1, backoff: '1h' });
  const task = await operator.submitCommand(['false'], { keys: [key], retries: 0 });
  await eventually(isOpen, { what: 'the breaker opens' });
  await task.cancel().catch(ignoreCodes('task_finished'));
  return { key };
}

/**
 * The roles that may make each call, by initial: viewer, submitter, worker, master, operator. Roles run in that order,
 * so operators can delete what the others tried to change. A method without an entry fails to compile.
 */
export const CALLS: Readonly<Record<CallName, readonly [allowed: string, call: Call]>> = {
  submit: ['smo', ({ session }) => session.submit('nothing', null, NOBODY)],
  submitCommand: [
    'smo',
    ({ session, role }) => session.submitCommand(['true'], { ...NOBODY, unique: { key: `of-${role}` } }),
  ],
  submitMany: ['smo', ({ session }) => session.submitMany(REQUESTS).next()],
  submitAll: ['smo', ({ session }) => session.submitAll(REQUESTS)],
  emit: ['smo', ({ session, role }) => session.emit('known', null, { id: role })],
  'subscriptions.list': ['vswmo', ({ session }) => session.subscriptions.list()],
  'subscriptions.remove': ['wo', ({ session, role }) => session.subscriptions.remove(`call-${role}`, 'nothing')],
  list: ['vswmo', ({ session }) => session.list()],
  watch: ['vswmo', ({ session }) => session.watch().next()],
  workers: ['vswmo', ({ session }) => session.workers()],
  releases: ['vswmo', ({ session }) => session.releases()],
  masters: ['vswmo', ({ session }) => session.masters()],
  status: ['vswmo', ({ session }) => session.status()],
  'task.describe': ['vswmo', ({ session, waiting }) => session.task(waiting).describe()],
  'task.finished': ['vswmo', ({ session, done }) => session.task(done).finished()],
  'task.result': ['vswmo', ({ session, done }) => session.task(done).result()],
  'task.steps': ['vswmo', ({ session, waiting }) => session.task(waiting).steps()],
  'task.events': ['vswmo', ({ session, done }) => Readable.from(session.task(done).events()).toArray()],
  'task.payload': ['vswmo', ({ session, waiting }) => session.task(waiting).payload()],
  'task.createToken': ['so', ({ session, waiting }) => session.task(waiting).createToken()],
  'task.sendSignal': ['so', ({ session, waiting }) => session.task(waiting).sendSignal('go')],
  'task.start': ['mo', ({ session, waiting }) => session.task(waiting).start()],
  'task.cancel': ['smo', ({ session, waiting }) => session.task(waiting).cancel()],
  'task.retry': ['mo', ({ session, done }) => untilFinished(session.task(done), 'retry')],
  'task.rerun': ['mo', ({ session, done }) => untilFinished(session.task(done), 'rerun')],
  'workflows.submit': [
    'smo',
    ({ session }) => session.workflows.submit('one', { steps: { one: { task: { argv: ['true'] } } } }, 0, NOBODY),
  ],
  'workflows.get': ['vswmo', ({ session }) => session.workflows.get(WORKFLOW)],
  'workflows.retry': [
    'mo',
    ({ session }) => session.workflows.retry(WORKFLOW).then(() => session.task(WORKFLOW).finished()),
  ],
  find: ['vswmo', ({ session }) => session.find({ scope: 'commands', unique: 'of-submitter' })],
  'queues.get': ['vswmo', ({ session }) => session.queues.get('nobody')],
  'queues.list': ['vswmo', ({ session }) => session.queues.list()],
  'queues.pause': ['o', ({ session }) => session.queues.pause('idle')],
  'queues.resume': ['o', ({ session }) => session.queues.resume('idle')],
  'queues.set': ['o', ({ session }) => session.queues.set('idle', { limit: 3 })],
  'tasks.list': ['vswmo', ({ session }) => session.tasks.list(NOBODY)],
  'tasks.count': ['vswmo', ({ session }) => session.tasks.count(NOBODY)],
  // No history process runs here, so this covers only the way to a reference and the search for the store.
  'tasks.readValue': [
    'vswmo',
    async ({ session, done }) => {
      await session.task(done).describe();
      const reference = { id: '', bytes: 1, sha256: '', preview: '' };
      await session.tasks.readValue(reference, { timeoutMs: 100 }).catch(ignoreCodes('blob_store_unavailable'));
    },
  ],
  'tasks.repin': ['mo', ({ session, role }) => session.tasks.repin({ handler: 'pinned' }, { to: role, force: true })],
  'tasks.move': ['mo', ({ session }) => session.tasks.move(NOBODY, { to: 'elsewhere', limit: 1 })],
  'tasks.cancel': ['smo', ({ session }) => session.tasks.cancel(NOBODY, { limit: 2 })],
  'tasks.retry': ['mo', ({ session }) => session.tasks.retry(CANCELLED, { limit: 1 })],
  'tasks.delete': ['mo', ({ session }) => session.tasks.delete(CANCELLED, { limit: 1 })],
  'weights.list': ['vswmo', ({ session }) => session.weights.list()],
  'weights.shares': ['vswmo', ({ session }) => session.weights.shares()],
  'weights.set': ['o', ({ session }) => session.weights.set('acme', 3)],
  'weights.remove': ['o', ({ session }) => session.weights.remove('globex')],
  'schedules.put': ['o', ({ session, role }) => session.schedules.put(`of-${role}`, HOURLY)],
  'schedules.names': ['vswmo', ({ session }) => session.schedules.names()],
  'schedules.list': ['vswmo', ({ session }) => session.schedules.list()],
  'schedules.get': ['vswmo', ({ session }) => session.schedules.get('hourly')],
  'schedules.next': ['vswmo', ({ session }) => session.schedules.next('hourly')],
  'schedules.run': ['mo', ({ session }) => session.schedules.run('hourly')],
  'schedules.backfill': ['mo', ({ session }) => session.schedules.backfill('hourly', PAST_HOUR)],
  'schedules.pause': ['mo', ({ session, role }) => session.schedules.pause('hourly', { reason: role })],
  'schedules.resume': ['mo', ({ session }) => session.schedules.resume('hourly')],
  'schedules.delete': ['o', ({ session }) => session.schedules.delete('hourly')],
  'schedules.apply': ['o', ({ session, role }) => session.schedules.apply({ [`applied-by-${role}`]: HOURLY })],
  'keys.set': ['o', ({ session, role }) => session.keys.set(`of-${role}`, { limit: 2 })],
  'keys.get': ['vswmo', ({ session }) => session.keys.get('of-operator')],
  'keys.list': ['vswmo', ({ session }) => session.keys.list()],
  'keys.remove': ['o', ({ session }) => session.keys.remove('of-operator')],
  'breakers.set': ['o', ({ session }) => session.breakers.set({ key: 'llm' })],
  'breakers.list': ['vswmo', ({ session }) => session.breakers.list()],
  'breakers.close': [
    'mo',
    ({ session, operator }) => openBreaker(operator).then((open) => session.breakers.close(open)),
  ],
  'breakers.remove': ['o', ({ session }) => session.breakers.remove({ key: 'llm' })],
  'rates.set': ['o', ({ session }) => session.rates.set({ key: 'api' }, '10/s')],
  'rates.list': ['vswmo', ({ session }) => session.rates.list()],
  'rates.remove': ['o', ({ session }) => session.rates.remove({ key: 'api' })],
  'webhooks.secret': ['o', ({ session }) => session.webhooks.secret('https://example.com/hook')],
  'namespaces.create': ['o', ({ session, role }) => session.namespaces.create(`of-${role}`)],
  'namespaces.list': ['vswmo', ({ session }) => session.namespaces.list()],
  'namespaces.get': ['mo', ({ session }) => session.namespaces.get('spare')],
  'namespaces.limit': ['o', ({ session }) => session.namespaces.limit('spare', { tasks: 5 })],
  'namespaces.delete': ['o', ({ session }) => session.namespaces.delete('spare', { confirm: 'spare' })],
};

/** Waits for the new run, because the next call needs a finished task again. */
async function untilFinished(task: ShareableTaskHandle, method: 'retry' | 'rerun'): Promise<void> {
  await task[method]();
  await task.finished();
}
