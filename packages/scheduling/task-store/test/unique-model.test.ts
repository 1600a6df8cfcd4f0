import { expect, test } from '@jest/globals';
import { codeOf, type Random } from '@reeve/base';
import { ClientError, type Coordination } from '@reeve/client';
import {
  PrimaryStore,
  sweepKeys,
  TaskChangesStore,
  type UniqueOutcome,
  UniqueStore,
  type UniqueTask,
} from '@reeve/task-store';
import { Layout, newTaskId, replacedStatus, type TaskId, type UniqueKey } from '@reeve/tasks';
import { seededRandom } from '@reeve/testkit';
import * as fc from 'fast-check';
import { specOf } from '../../tasks/test/fixtures.ts';
import { ModelClients } from './model/model-clients.ts';
import type { Moment } from './model/model-tree.ts';

const layout = new Layout();
const HASH = '0123456789abcdef0123456789abcdef01234567';
const WORKER = 'w';
const CANDIDATE = `${layout.masters}/c`;

/** The parameters of a run: how long keys are held, and what submitters do. */
const game = fc.record({
  seed: fc.nat(),
  while: fc.constantFrom<UniqueKey['while']>(undefined, 'waiting'),
  submitters: fc.array(fc.constantFrom<UniqueKey['ifTaken']>(undefined, undefined, 'replace'), {
    minLength: 2,
    maxLength: 6,
  }),
  lossOdds: fc.constantFrom(0, 0.05, 0.2),
  /** Whether submitters may write statuses, as they may without roles. */
  may: fc.constantFrom('write statuses', 'write no statuses'),
});

/** A task is deleted while its submit is repeated after a lost reply. */
const DELETED_DURING_REPEAT = {
  seed: 2_035_250_570,
  while: undefined,
  submitters: ['replace' as const, ...Array.from({ length: 5 }, () => undefined)],
  lossOdds: 0.2 as const,
  may: 'write no statuses' as const,
};

test('under concurrent submits and crashes, a key has at most one unfinished task and every submit is served', async () => {
  let replaced = 0;
  let joined = 0;
  await fc.assert(
    fc.property(game, async ({ seed, submitters, lossOdds, may, ...options }) => {
      const random = seededRandom(seed);
      const clients = new ModelClients(random, { lossOdds });
      clients.tree.multi([layout.primary, CANDIDATE].map((path) => ({ op: 'create', path, data: null })));
      const fleet = new Fleet(clients, random);
      const running = Promise.all([fleet.lead(), fleet.lead()]);
      const submitting = submitters.map(async (ifTaken) => {
        for (let round = 0; round < 4; round += 1) {
          const unique = {
            key: 'k',
            hash: HASH,
            ...(options.while && { while: options.while }),
            ...(ifTaken && { ifTaken }),
          };
          const from = clients.tree.now;
          const { taskId, outcome } = await submit(openAs(may, clients), unique, random);
          if (outcome.kind === 'taken') joined += 1;
          // The joined task held the key during this submit, so no new work was dropped.
          const there = outcome.kind === 'taken' ? outcome.by : taskId;
          expect(outcome).not.toEqual({ kind: 'taken', by: taskId });
          const during = clients.tree.moments.slice(from);
          expect(during.some((moment) => takenBy(moment, options.while).includes(there))).toBe(true);
        }
      });
      await clients.drive(Promise.all([Promise.all(submitting).finally(() => fleet.stop()), running]));
      for (const moment of clients.tree.moments) {
        expect(takenBy(moment, options.while).length).toBeLessThan(2);
        // No replaced task was ever assigned.
        expect(replacedIn(moment).filter((taskId) => moment.has(layout.assignment(WORKER, taskId)))).toEqual([]);
      }
      replaced += replacedIn(clients.tree.moments.at(-1) as Moment).length;
    }),
    { numRuns: 40, examples: [[DELETED_DURING_REPEAT]] },
  );
  expect(replaced).toBeGreaterThan(0);
  expect(joined).toBeGreaterThan(0);
});

/** Opens a submitter's client. */
function openAs(may: string, clients: ModelClients): Coordination {
  const client = clients.open();
  if (may === 'write statuses') return client;
  const multi: Coordination['multi'] = async (parts) => {
    const refused = parts.findIndex(({ path }) => path.startsWith(`${layout.statuses}/`));
    if (refused === -1) return client.multi(parts);
    throw new ClientError({ code: 'no_auth', outcome: 'failed', failedPart: refused }, 'refused');
  };
  return { ...client, multi };
}

/** Repeats a submit until it is decided, as the SDK does after lost replies. */
async function submit(client: Coordination, unique: UniqueKey, random: Random) {
  const store = new UniqueStore(client, layout);
  const taskId = newId(random);
  const task: UniqueTask = { taskId, spec: { ...specOf({}), unique } };
  for (;;) {
    const outcome = await survived<UniqueOutcome | undefined>(async () => (await store.submit([task]))[0]);
    if (outcome !== undefined && outcome.kind !== 'open') return { taskId, outcome };
  }
}

/** Masters that depose one another, and a worker that fails, finishes or is lost, all acting at random. */
class Fleet {
  readonly #clients: ModelClients;
  readonly #random: Random;
  #phase: 'running' | 'stopped' = 'running';

  constructor(clients: ModelClients, random: Random) {
    this.#clients = clients;
    this.#random = random;
  }

  stop(): void {
    this.#phase = 'stopped';
  }

  /** Runs one master, starting a new term whenever one ends. */
  async lead(): Promise<void> {
    while (this.#phase === 'running') await survived(() => this.#term());
  }

  async #term(): Promise<void> {
    const client = this.#clients.open();
    const record = { masterId: 'm', host: 'h', pid: 1, since: 0 };
    const store = await PrimaryStore.takeOver(client, { layout, record, candidatePath: CANDIDATE });
    const given = new Set<TaskId>();
    while (this.#phase === 'running') await this.#act(client, store, given);
  }

  async #act(client: Coordination, store: PrimaryStore, given: Set<TaskId>): Promise<void> {
    // Stale by the time the request arrives.
    const moment = this.#clients.tree.moments.at(-1) as Moment;
    const tasks = tasksIn(moment);
    const taskId = tasks[Math.floor(this.#random() * tasks.length)];
    if (taskId === undefined) return void (await client.sync(layout.root));
    const luck = this.#random();
    if (moment.has(layout.status(taskId))) {
      given.delete(taskId);
      if (luck < 0.4) await store.sweep([viewOf(taskId, moment)]);
      else if (luck < 0.6) await new TaskChangesStore(client, layout).retry(taskId).catch(expectRefusal);
      else await sweepKeys({ client, layout, store, bucket: HASH.slice(-2), isGone: () => true, now: 0 });
      return;
    }
    if (moment.has(layout.assignment(WORKER, taskId))) return this.#end(store, taskId, luck);
    if (moment.has(layout.cancel(taskId))) {
      const status = replacedStatus(taskId, 0);
      return void (await store.endWaiting([{ taskId, status, hasCancelRequest: true }]));
    }
    const isNew = !given.has(taskId) && !moment.has(layout.retry(taskId));
    const assignment = { attempt: 1, workersLost: 0, repeat: 'repeatable' } as const;
    const decision = { taskId, workerId: WORKER, assignment, ...(isNew && { unstarted: HASH }) };
    const [refusal] = await store.assign([decision]);
    if (refusal === undefined || refusal.part > 0) given.add(taskId);
  }

  async #end(store: PrimaryStore, taskId: TaskId, luck: number): Promise<void> {
    const status = { outcome: 'succeeded', attempts: 1, finishedAt: 0 } as const;
    const record = { attempts: 1, workersLost: 1, notBefore: 0 };
    const completion =
      luck < 0.7 ? ({ kind: 'final', taskId, status } as const) : ({ kind: 'retry', taskId, record } as const);
    await store.end([{ completion, workerId: WORKER }]);
  }
}

function newId(random: Random): TaskId {
  return newTaskId(1_000, Buffer.from(Array.from({ length: 10 }, () => Math.floor(random() * 256))));
}

/** Runs `work`. Returns undefined if its reply was lost or another master took over. */
async function survived<T>(work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if (codeOf(error) !== 'connection_loss' && codeOf(error) !== 'deposed') throw error;
    return undefined;
  }
}

function expectRefusal(error: unknown): void {
  if (!['key_taken', 'task_unknown', 'task_not_finished'].includes(codeOf(error) ?? '')) throw error;
}

function tasksIn(moment: Moment): readonly TaskId[] {
  return [...moment.keys()].flatMap((path) => {
    const place = layout.locate(path);
    return place?.kind === 'task' ? [place.taskId] : [];
  });
}

/** Returns the tasks that hold the key: the unfinished ones, or the never-assigned ones. */
function takenBy(moment: Moment, until: UniqueKey['while']): readonly TaskId[] {
  const isOver = (taskId: TaskId) => moment.has(layout.status(taskId)) || moment.has(layout.cancel(taskId));
  const unfinished = tasksIn(moment).filter((taskId) => !isOver(taskId));
  return until === undefined ? unfinished : unfinished.filter((taskId) => moment.has(layout.unstarted(HASH, taskId)));
}

function replacedIn(moment: Moment): readonly TaskId[] {
  const isReplaced = (taskId: TaskId) => moment.get(layout.status(taskId))?.data?.includes('"replaced"') === true;
  return tasksIn(moment).filter((taskId) => isReplaced(taskId) || moment.has(layout.cancel(taskId)));
}

/** The janitor's view of a finished task. */
function viewOf(taskId: TaskId, moment: Moment): Parameters<PrimaryStore['sweep']>[0][number] {
  const retried = moment.has(layout.retry(taskId));
  return { taskId, hasSpec: true, retried, cancelRequested: false, workerId: undefined } as Parameters<
    PrimaryStore['sweep']
  >[0][number];
}
