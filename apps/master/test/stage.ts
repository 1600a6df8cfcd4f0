import { type Client, connect } from '@reeve/client';
import { type MasterOptions, type RunningMaster, runMaster } from '@reeve/master';
import { type Coordinator, coordinatorConfig, createServer } from '@reeve/server';
import { TaskChangesStore, TaskStore, WorkerStore } from '@reeve/task-store';
import {
  type Assignment,
  type Completion,
  Layout,
  newTaskId,
  SPEC_DEFAULTS,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  type WorkerRecord,
} from '@reeve/tasks';
import { atTestEnd, eventually, temporaryDirectory } from '@reeve/testkit';

const TICK_MS = 250;
/** Long enough to survive a stalled machine. No test waits for a session to expire. */
const SESSION_MS = 30_000;

/** An in-process coordinator that can be restarted with the same data and port. */
export class RestartableCoordinator {
  readonly #dataDirectory = temporaryDirectory();
  #running: Coordinator | undefined;
  #port = 0;
  /** Applies from the next start on. */
  memoryLimitBytes: number | undefined;

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  async start(): Promise<void> {
    const { port } = this.#running ?? { port: this.#port };
    this.#running = await createServer(
      coordinatorConfig({
        dataDirectory: this.#dataDirectory,
        port,
        tickMs: TICK_MS,
        sessionTimeoutMsMax: SESSION_MS,
        sync: 'never',
        memoryLimitBytes: this.memoryLimitBytes,
        // Clients stay connected until the end of their test file.
        connectionsPerAddressMax: 0,
      }),
    );
    this.#port = this.#running.port;
  }

  async stop(): Promise<void> {
    await this.#running?.stop();
    this.#running = undefined;
  }
}

/** A worker whose attempts finish when the test says so. */
export class StageWorker {
  readonly workerId: string;
  readonly store: WorkerStore;
  readonly #client: Client;

  constructor(client: Client, workerId: string, layout: Layout) {
    this.#client = client;
    this.workerId = workerId;
    this.store = new WorkerStore(client, workerId, layout);
  }

  /** Closes its session. */
  leave(): Promise<void> {
    return this.#client.close();
  }

  /** Waits until exactly these tasks are assigned to it. */
  async has(...taskIds: readonly TaskId[]): Promise<void> {
    const expected = taskIds.toSorted().join();
    const what = `${this.workerId} has ${taskIds.length} tasks`;
    await eventually(async () => [...(await this.store.assigned())].toSorted().join() === expected, { what });
  }

  async assignment(taskId: TaskId): Promise<Assignment | undefined> {
    const [found] = await this.store.readAssignments([taskId]);
    return found?.kind === 'found' ? found.value : undefined;
  }

  async announceStart(taskId: TaskId) {
    const [found] = await this.store.readAssignments([taskId]);
    return this.store.announceStart({ taskId, fence: found?.kind === 'found' ? found.czxid : 0, isActive: () => true });
  }

  async end(taskId: TaskId, different: Partial<TaskStatus> = {}): Promise<void> {
    const status: TaskStatus = { outcome: 'succeeded', attempts: 1, finishedAt: Date.now(), ...different };
    const ending: Completion = { kind: 'final', taskId, status };
    await this.store.finish([ending]);
  }
}

/** An isolated cluster: masters and workers below a root that no other test uses. */
export class Stage {
  readonly layout: Layout;
  readonly client: Client;
  readonly store: TaskStore;
  readonly changes: TaskChangesStore;
  readonly #coordinator: RestartableCoordinator;

  private constructor(coordinator: RestartableCoordinator, client: Client, root: string) {
    this.#coordinator = coordinator;
    this.client = client;
    this.layout = new Layout(root);
    this.store = new TaskStore(client, this.layout);
    this.changes = new TaskChangesStore(client, this.layout);
  }

  static async open(coordinator: RestartableCoordinator, root: string): Promise<Stage> {
    return new Stage(coordinator, await openClient(coordinator.address), root);
  }

  async master(name: string, different: Partial<MasterOptions> = {}): Promise<RunningMaster> {
    const { root } = this.layout;
    const master = await runMaster({
      connect: this.#coordinator.address,
      root,
      name,
      sessionTimeoutMs: SESSION_MS,
      ...different,
    });
    atTestEnd(() => master.stop());
    return master;
  }

  async worker(workerId: string, different: Partial<WorkerRecord> = {}): Promise<StageWorker> {
    const worker = new StageWorker(await openClient(this.#coordinator.address), workerId, this.layout);
    await worker.store.register({ ...record, ...different });
    return worker;
  }

  async submit(different: Partial<TaskSpec> = {}): Promise<TaskId> {
    const taskId = newId();
    const work = { kind: 'handler', handler: 'echo', payload: null } as const;
    await this.store.submit([{ taskId, spec: { work, ...SPEC_DEFAULTS, submittedAt: Date.now(), ...different } }]);
    return taskId;
  }

  /** Waits until the task is in this state, and returns its description. */
  async stands(taskId: TaskId, state: string) {
    const what = `the task is ${state}`;
    return eventually(
      async () => {
        const found = await this.store.describe(taskId);
        return found?.state === state ? found : undefined;
      },
      { what },
    );
  }

  async isGone(path: string): Promise<void> {
    await eventually(async () => (await this.client.exists(path)) === undefined, { what: `${path} is gone` });
  }
}

export function newId(): TaskId {
  return newTaskId(Date.now(), crypto.getRandomValues(new Uint8Array(10)));
}

/** The registration of a test worker. */
export const record: WorkerRecord = {
  host: 'test',
  pid: 1,
  slots: 10,
  queues: ['default'],
  handlers: ['echo'],
  runs: ['handlers'],
  phase: 'accepting',
  labels: {},
  fleet: 'test',
  startedAt: 0,
};

export async function openClient(servers: string): Promise<Client> {
  const client = await connect({ servers, sessionTimeoutMs: SESSION_MS });
  atTestEnd(() => client.close());
  return client;
}
