import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { type Client, connect, type WatchedEvent } from '@reeve/client';
import { PrimaryStore, TaskStore, WorkerStore } from '@reeve/task-store';
import { decodePrimary, encodeAssignment, Layout, newTaskId, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import { type Engine, eventually, startReeveCoordinator } from '@reeve/testkit';
import { Member } from '../fleet.ts';

const TICK_MS = 250;
const SESSION_MS = 4_000;
const TEST_MS = 120_000;
const TASKS = 1_000;

let coordinator: Engine;

beforeAll(async () => {
  coordinator = await startReeveCoordinator({ tickMs: TICK_MS });
}, TEST_MS);

/** A cluster under its own root, with a record of its events. */
class Stage {
  readonly root: string;
  readonly layout: Layout;
  readonly client: Client;
  readonly store: TaskStore;
  /** Every event below the root, in order. */
  readonly events: WatchedEvent[] = [];

  private constructor(root: string, client: Client) {
    this.root = root;
    this.layout = new Layout(root);
    this.client = client;
    this.store = new TaskStore(client, this.layout);
  }

  static async open(root: string): Promise<Stage> {
    const client = await connect({ servers: coordinator.address, sessionTimeoutMs: 5_000 });
    const stage = new Stage(root, client);
    await client.watch(root, 'persistent_recursive', (event) => stage.events.push(event));
    return stage;
  }

  master(name: string): Member {
    const words = ['--connect', coordinator.address, '--root', this.root, '--session-timeout', `${SESSION_MS}ms`];
    return new Member('master', name, words);
  }

  async primary(): Promise<{ masterId: string; epoch: number; zxid: number } | undefined> {
    if ((await this.client.exists(this.layout.primary)) === undefined) return undefined;
    const { data, stat } = await this.client.getData(this.layout.primary);
    return data === null
      ? undefined
      : { masterId: decodePrimary(data).masterId, epoch: stat.version, zxid: stat.mzxid };
  }

  async primaryIs(masterId: string): Promise<{ epoch: number; zxid: number }> {
    const what = `${masterId} is primary`;
    return eventually(
      async () => {
        const found = await this.primary();
        return found?.masterId === masterId ? found : undefined;
      },
      { what, deadlineMs: 20_000 },
    );
  }

  async submit(count: number): Promise<readonly TaskId[]> {
    const tasks = Array.from({ length: count }, () => ({
      taskId: newTaskId(Date.now(), crypto.getRandomValues(new Uint8Array(10))),
      spec: {
        ...SPEC_DEFAULTS,
        work: { kind: 'handler' as const, handler: 'echo', payload: null },
        submittedAt: Date.now(),
      },
    }));
    await this.store.submit(tasks);
    return tasks.map(({ taskId }) => taskId);
  }
}

/** A fake worker that finishes its assignments a few at a time. */
class Finisher {
  readonly #stage: Stage;
  readonly #store: WorkerStore;
  readonly #given: TaskId[] = [];
  #finishing: Promise<void> = Promise.resolve();
  #isIdle = true;
  finished = 0;

  constructor(stage: Stage, workerId: string) {
    this.#stage = stage;
    this.#store = new WorkerStore(stage.client, workerId, stage.layout);
  }

  async register(slots: number): Promise<void> {
    const folder = this.#store.assignmentsPath;
    await this.#stage.client.watch(folder, 'persistent_recursive', ({ type, path }) => {
      if (type !== 'created' || path === folder) return;
      this.#given.push(path.slice(folder.length + 1) as TaskId);
      if (this.#isIdle) this.#finishing = this.#finish();
    });
    const offer = {
      slots,
      queues: ['default'],
      handlers: ['echo'],
      runs: ['handlers'] as const,
      phase: 'accepting' as const,
    };
    await this.#store.register({ host: 'test', pid: 1, ...offer, labels: {}, fleet: 'test', startedAt: Date.now() });
  }

  /** Resolves when all assignments are finished. */
  async settled(): Promise<void> {
    await this.#finishing;
  }

  async #finish(): Promise<void> {
    this.#isIdle = false;
    while (this.#given.length > 0) {
      const status = { outcome: 'succeeded' as const, attempts: 1, finishedAt: Date.now() };
      const endings = this.#given.splice(0, 10).map((taskId) => ({ kind: 'final' as const, taskId, status }));
      const results = await this.#store.finish(endings);
      this.finished += results.filter((result) => result === 'written').length;
    }
    this.#isIdle = true;
  }
}

/** Returns the assignments in creation order, with their zxids. */
function assignmentsIn({ events, layout }: Stage): readonly { taskId: TaskId; workerId: string; zxid: number }[] {
  return events.flatMap(({ type, path, zxid }) => {
    const place = layout.locate(path);
    if (type !== 'created' || place?.kind !== 'assignment') return [];
    return [{ taskId: place.taskId, workerId: place.workerId, zxid }];
  });
}

/** Takes over as primary without the current one noticing. */
async function takeOver(stage: Stage): Promise<{ store: PrimaryStore; candidatePath: string }> {
  const mode = 'ephemeral_sequential';
  const candidatePath = await stage.client.create(`${stage.layout.masters}/candidate-`, null, { mode });
  const record = { masterId: 'usurper', host: 'test', pid: 1, since: Date.now() };
  return {
    store: await PrimaryStore.takeOver(stage.client, { layout: stage.layout, record, candidatePath }),
    candidatePath,
  };
}

describe('primary fencing', () => {
  const stages: Stage[] = [];
  const members: Member[] = [];

  async function stageAt(root: string): Promise<Stage> {
    const stage = await Stage.open(root);
    stages.push(stage);
    return stage;
  }

  function masterOf(stage: Stage, name: string): Member {
    const member = stage.master(name);
    members.push(member);
    member.start();
    return member;
  }

  afterAll(async () => {
    await Promise.all(members.map((member) => member.stop()));
    await Promise.all(stages.map((stage) => stage.client.close()));
  }, TEST_MS);

  test(
    'rejects every write of a deposed master, which steps down and can be elected again',
    async () => {
      const stage = await stageAt('/deposed');
      masterOf(stage, 'alpha');
      await stage.primaryIs('alpha');
      const worker = new Finisher(stage, 'worker-1');
      await worker.register(20);
      await stage.submit(TASKS / 2);
      await eventually(() => worker.finished > 200, { what: 'tasks are running' });

      const { candidatePath } = await takeOver(stage);
      const { zxid } = await stage.primaryIs('usurper');
      // The master may have assigned everything already, so give it more work.
      await stage.submit(TASKS / 2);
      // It withdraws after the first rejected write, and rejoins the election at the back.
      await eventually(
        async () => (await stage.client.getChildren(stage.layout.masters)).every(isBehind(candidatePath)),
        {
          what: 'alpha steps down',
        },
      );
      await worker.settled();

      expect(assignmentsIn(stage).filter((assignment) => assignment.zxid > zxid)).toEqual([]);
      expect(worker.finished).toBeLessThan(TASKS);

      await stage.client.delete(candidatePath);
      await stage.primaryIs('alpha');
      await eventually(() => worker.finished === TASKS, { what: 'all tasks are finished', deadlineMs: 60_000 });
      expect(assignmentsIn(stage)).toHaveLength(TASKS);
    },
    TEST_MS,
  );

  test(
    'is necessary: the same write succeeds without the check',
    async () => {
      const stage = await stageAt('/control');
      const master = masterOf(stage, 'alpha');
      await stage.primaryIs('alpha');
      await master.kill();
      const { store: deposed } = await takeOver(stage);
      await takeOver(stage);
      const [taskId = '' as TaskId] = await stage.submit(1);
      const worker = new Finisher(stage, 'worker-1');
      await worker.register(1);

      const assignment = { attempt: 1, workersLost: 0, repeat: 'repeatable' as const };
      const refused = deposed.assign([{ taskId, workerId: 'worker-1', assignment }]);
      await expect(refused).rejects.toMatchObject({ code: 'deposed' });
      await stage.client.sync(stage.root);
      expect(assignmentsIn(stage)).toEqual([]);

      await stage.client.create(stage.layout.assignment('worker-1', taskId), encodeAssignment(assignment));
      await eventually(() => worker.finished === 1, { what: 'the task is run' });
    },
    TEST_MS,
  );
});

function isBehind(candidatePath: string): (name: string) => boolean {
  const sequence = (name: string) => Number(name.slice(-10));
  return (name) => sequence(name) >= sequence(candidatePath);
}
