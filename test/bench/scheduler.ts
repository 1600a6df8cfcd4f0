import { ClusterState, type Decision, SchedulerState } from '@reeve/scheduler';
import { Layout, newTaskId, SPEC_DEFAULTS, type TaskId, type TaskSpec, type WorkerRecord } from '@reeve/tasks';

const LIMITS = { decisionsMax: 500, prefetch: { horizonMs: 100, tasksMax: 1_000 } };
const SIZES = [100, 10_000];
const RATIO_MAX = 2;
const ROUNDS = 5;
const ROUND_US = 60_000;
const HANDLERS = Array.from({ length: 200 }, (_, at) => `handler${at}`);
const TOMORROW = 86_400_000;

/** A primary without I/O: the benchmark plays the coordinator and the workers. */
class Primary {
  readonly #layout = new Layout();
  readonly #cluster = new ClusterState(this.#layout);
  readonly state = new SchedulerState(this.#cluster, 0);
  readonly #unread = new Map<TaskId, TaskSpec>();
  #submitted = 0;
  #now = 0;

  join(workerId: string, offer: Partial<WorkerRecord> = {}): void {
    this.#cluster.apply({ type: 'created', path: this.#layout.worker(workerId) });
    const view = this.#cluster.workers.get(workerId);
    const identity = { host: workerId, pid: 1, labels: { pod: workerId }, fleet: 'local', startedAt: 0 };
    const usual = {
      slots: 1,
      queues: ['default'],
      handlers: HANDLERS,
      runs: ['handlers'],
      phase: 'accepting',
    } as const;
    if (view !== undefined) this.state.workers.learn(view, { ...identity, ...usual, ...offer });
  }

  submit(count: number, toSpec: (at: number) => Partial<TaskSpec> = () => ({})): void {
    for (let at = 0; at < count; at += 1) {
      this.#submitted += 1;
      const taskId = newTaskId(this.#submitted, new Uint8Array(10).fill(this.#submitted));
      this.#unread.set(taskId, Object.assign(call(0), { submittedAt: 0 }, SPEC_DEFAULTS, toSpec(at)));
      this.#cluster.apply({ type: 'created', path: this.#layout.task(taskId) });
    }
  }

  /** Reads the new tasks, and writes assignments until no more are possible. */
  pass(): readonly Decision[] {
    const { state } = this;
    this.#now += 1;
    while (state.statistics.counts.unread > 0) {
      for (const task of state.reads.takeUnread(500, Infinity)) {
        const value = this.#unread.get(task.taskId) as TaskSpec;
        state.reads.learnTask(task, { spec: { kind: 'found', value, czxid: task.time, ctime: 0, version: 0 } });
        this.#unread.delete(task.taskId);
      }
    }
    const decisions: Decision[] = [];
    const plan = () => state.plan(LIMITS, this.#now).decisions;
    for (let next = plan(); next.length > 0; next = plan()) decisions.push(...next);
    for (const { workerId, taskId } of decisions)
      this.#cluster.apply({ type: 'created', path: this.#layout.assignment(workerId, taskId) });
    return decisions;
  }

  /** Submits tasks and runs them to their end. */
  run(count: number, toSpec?: (at: number) => Partial<TaskSpec>): void {
    this.submit(count, toSpec);
    let finished = 0;
    for (let started = this.pass(); started.length > 0; started = this.pass()) {
      for (const { workerId, taskId } of started) {
        this.#cluster.apply({ type: 'created', path: this.#layout.status(taskId) });
        this.#cluster.apply({ type: 'deleted', path: this.#layout.assignment(workerId, taskId) });
      }
      finished += started.length;
    }
    if (finished !== count) throw new RangeError(`${finished} of ${count} tasks ran`);
  }

  /** A worker joins, drains and leaves. */
  restart(queues: readonly string[]): void {
    for (const phase of ['accepting', 'draining'] as const) {
      this.join('restarted', { queues, phase });
      this.pass();
    }
    this.#cluster.apply({ type: 'deleted', path: this.#layout.worker('restarted') });
    this.pass();
  }
}

function call(at: number): Pick<TaskSpec, 'work'> {
  return { work: { kind: 'handler', handler: HANDLERS[at % HANDLERS.length] as string, payload: null } };
}

function addWorkers(primary: Primary, count: number, queue: string): void {
  for (let at = 0; at < count; at += 1) primary.join(`worker${at}`, { queues: [queue] });
}

interface Scenario {
  fill(primary: Primary, size: number): void;
  /** The operation to measure. The default is one task. */
  probe?(primary: Primary): void;
}

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'A task beside N busy workers of another queue': {
    fill(primary, size) {
      addWorkers(primary, size, 'bulk');
      primary.submit(size + 1_000, (at) => ({ queue: 'bulk', ...call(at) }));
    },
  },
  'A task for one of N idle workers': { fill: (primary, size) => addWorkers(primary, size, 'default') },
  'A task beside N queues without a worker': {
    fill: (primary, size) => primary.submit(size, (at) => ({ queue: `q${at}`, notBefore: (at % 2) * TOMORROW })),
  },
  'A task beside N queue limits': {
    fill: ({ state }, size) => state.limitQueues(new Map(Array.from({ length: size }, (_, at) => [`q${at}`, 5]))),
  },
  'A task beside N blocked serial keys': {
    fill(primary, size) {
      primary.submit(size, (at) => ({ queue: 'unserved', keys: [`serial:${at}`] }));
      primary.submit(size, (at) => ({ keys: [`serial:${at}`] }));
    },
  },
  'A restart of one of N workers with 200 handlers': {
    fill(primary, size) {
      addWorkers(primary, size, 'default');
      primary.submit(HANDLERS.length, (at) => ({ notBefore: TOMORROW, ...call(at) }));
    },
    probe: (primary) => primary.restart(['default']),
  },
  'A restart of a worker with a private queue, beside N tenants': {
    fill: (primary, size) => primary.submit(size, (at) => ({ fairnessKey: `tenant${at}`, notBefore: TOMORROW })),
    probe: (primary) => primary.restart(['a-host', 'default']),
  },
};

const BACKLOGS: Readonly<Record<string, (at: number) => Partial<TaskSpec>>> = {
  'without keys': () => ({}),
  'with 50 serial keys': (at) => ({ keys: [`serial:${at % 50}`] }),
  'of 20 handlers with one concurrency key': (at) => ({ keys: ['database:main'], ...call(at % 20) }),
};

/** Measures the CPU time of the scheduler alone. Sets the exit code if a cost grows with the size of the cluster. */
export function benchScheduler(say: (line: string) => void): void {
  for (const [name, toSpec] of Object.entries(BACKLOGS)) {
    const primary = new Primary();
    primary.state.limitKeys(new Map([['database', { atOnce: 10 }]]));
    for (const workerId of 'abcd') primary.join(workerId, { slots: 50 });
    const [us = 0] = measure([() => primary.run(10_000, toSpec)]);
    say(`A backlog ${name}: ${(us / 10_000).toFixed(1)} µs per task`);
  }
  say(`\n| CPU time in µs | ${SIZES.map((size) => `N = ${size}`).join(' | ')} | Ratio |\n|---|---|---|---|`);
  for (const [name, scenario] of Object.entries(SCENARIOS)) {
    const [small = 0, large = 0] = measure(SIZES.map((size) => prepare(scenario, size)));
    say(`| ${name} | ${small.toFixed(1)} | ${large.toFixed(1)} | ${(large / small).toFixed(2)} |`);
    if (large > RATIO_MAX * small) process.exitCode = 1;
  }
}

function prepare({ fill, probe = (primary) => primary.run(1) }: Scenario, size: number): () => void {
  const primary = new Primary();
  primary.join('probe');
  fill(primary, size);
  primary.pass();
  return () => probe(primary);
}

/** Runs the operations in turns, and returns the microseconds that each took in its best round. */
function measure(operations: readonly (() => void)[]): readonly number[] {
  const rounds = Array.from({ length: ROUNDS }, () => operations.map(measureRound));
  return operations.map((_, at) => Math.min(...rounds.map((round) => round[at] as number)));
}

function measureRound(operation: () => void): number {
  const before = process.cpuUsage();
  for (let count = 0, target = 1; ; target *= 2) {
    for (; count < target; count += 1) operation();
    const { user, system } = process.cpuUsage(before);
    if (user + system >= ROUND_US) return (user + system) / count;
  }
}
