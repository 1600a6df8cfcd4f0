import type { Coordination } from '@reeve/client';
import { existAll, SignalStore } from '@reeve/task-store';
import {
  type BusyWorker,
  explainWaiting,
  findNextCost,
  type Resources,
  type TaskId,
  type TaskSpec,
  type WaitingReason,
  type WaitingTask,
} from '@reeve/tasks';
import { Throttles } from '../settings/throttles.ts';
import { KeyLoads } from './key-loads.ts';
import { findPausesAndLimits, type PausesAndLimits, readPausesAndLimits } from './limits.ts';
import type { PrimarySummary, WorkerSummary } from './membership-reader.ts';
import { readRunningSpecs } from './task-records.ts';
import { type ScanOptions, scanAssignments } from './task-scan.ts';

/** The waiting reason of every task while there is no primary. */
export const NO_PRIMARY = {
  code: 'no_primary',
  message: 'no primary master; start one with "reeve master" or "reeve serve"',
} as const;

/** The records of a waiting task itself. */
type OwnRecords = Pick<WaitingTask, 'taskId' | 'spec' | 'retry' | 'retried' | 'cancel'>;

type StoredTask = OwnRecords & { readonly taskId: TaskId };

/** All that explains a wait, besides the task's own records. */
export interface WaitingFacts {
  readonly primary: PrimarySummary;
  readonly workers: readonly WorkerSummary[];
  readonly settings: PausesAndLimits;
  readonly throttles: Throttles;
  readonly keys: Pick<KeyLoads, 'findLimits'>;
  readonly held: HeldResources;
  /** The suspended tasks whose signal or children have arrived. */
  readonly woken: ReadonlySet<OwnRecords>;
  /** For each worker, the number of its tasks that have a waiting child. */
  readonly parents: ReadonlyMap<string, number>;
}

type KnownFacts = Pick<WaitingFacts, 'primary' | 'workers' | 'parents'>;

/** Stands in for the facts that need reads of single tasks, when a whole kind of task is explained. */
export const NO_TASK_FACTS: Pick<WaitingFacts, 'keys' | 'held' | 'woken' | 'parents'> = {
  keys: { findLimits: () => ({ fullKey: undefined, share: undefined, heldByAncestors: undefined }) },
  held: new Map(),
  woken: new Set(),
  parents: new Map(),
};

/** Reads the facts that apply to these tasks. */
export async function readWaitingFacts(
  client: Coordination,
  scan: ScanOptions,
  { tasks, ...known }: KnownFacts & { readonly tasks: readonly StoredTask[] },
): Promise<WaitingFacts> {
  const { layout, request } = scan;
  const specs = tasks.map(({ spec }) => spec);
  const limited = [...specs, ...tasks.flatMap((task) => toStepSpec(task) ?? [])];
  const settings = await readPausesAndLimits(client, layout, request);
  const [keys, throttles, held, woken] = await Promise.all([
    KeyLoads.read(client, layout, { specs: limited, queueLimits: settings.limits, request }),
    Throttles.read(client, layout, { specs: limited, request }),
    readHeldResources(client, scan, { specs, workers: known.workers }),
    findWoken(client, scan, tasks),
  ]);
  return { ...known, settings, keys, throttles, held, woken };
}

/** Returns the function that explains why a task waits at `now`. */
export function buildExplainer(facts: WaitingFacts, now: number): (task: OwnRecords) => WaitingReason {
  const { settings, keys, throttles, woken, parents, held } = facts;
  const workers = facts.workers.flatMap(({ workerId, record, assigned, calls = assigned }): BusyWorker[] =>
    record === undefined
      ? []
      : [{ record, assigned: calls, parents: parents.get(workerId) ?? 0, held: held.get(workerId) }],
  );
  return (task) => {
    const step = toStepSpec(task);
    // Required, so that a new fact does not compile until it is gathered here.
    const found: Required<Omit<WaitingTask, keyof OwnRecords>> = {
      ...findPausesAndLimits(settings, task.spec),
      ...keys.findLimits(task.spec, task.retry),
      throttle: throttles.find(task.spec, now, findNextCost(task.spec, task.retry)),
      stepLimits: step && { ...keys.findLimits(step, task.retry), throttle: throttles.findOfKeys(step, now) },
      isWoken: woken.has(task),
    };
    return explainWaiting({ ...task, ...found }, workers, now);
  };
}

/** Returns the spec of a task with the limits of the first step for which this one is suspended. */
function toStepSpec({ spec, retry }: OwnRecords): TaskSpec | undefined {
  const step = retry?.suspended?.steps?.[0];
  return step && { ...spec, keys: step.keys, cost: step.cost };
}

/** A task that is woken keeps its retry record until it has run, so the record alone would hide why it does not start. */
async function findWoken(
  client: Coordination,
  { layout, request }: ScanOptions,
  tasks: readonly StoredTask[],
): Promise<ReadonlySet<StoredTask>> {
  const waits = tasks.flatMap((task) =>
    task.retry?.suspended === undefined ? [] : [{ task, ...task.retry.suspended }],
  );
  const listening = waits.filter(({ signals = [] }) => signals.length > 0);
  const pending = await new SignalStore(client, layout).listPending(
    listening.map(({ task }) => task.taskId),
    request,
  );
  const signalled = listening.filter(({ signals }, at) => pending[at]?.some((name) => signals?.includes(name)));
  const finished = new Set<TaskId | undefined>();
  const readFinished = async (children: readonly TaskId[]) => {
    const paths = children.map((child) => layout.status(child));
    const exists = await existAll(client, paths, request);
    for (const [at, child] of children.entries()) if (exists[at]) finished.add(child);
  };
  // While a fan-out runs, its last child is rarely finished, which saves reading the others.
  await readFinished(waits.flatMap(({ anyOf = [], allOf = [] }) => [...anyOf, ...allOf.slice(-1)]));
  await readFinished(waits.flatMap(({ allOf = [] }) => (finished.has(allOf.at(-1)) ? allOf.slice(0, -1) : [])));
  const hasFinished = (child: TaskId) => finished.has(child);
  const joined = waits.filter(
    ({ anyOf = [], allOf = [] }) => anyOf.some(hasFinished) || (allOf.length > 0 && allOf.every(hasFinished)),
  );
  return new Set([...signalled, ...joined].map(({ task }) => task));
}

/** The needs of the running tasks, by worker id. */
type HeldResources = ReadonlyMap<string, readonly Resources[]>;

/** Reads nothing unless one of the waiting tasks needs resources. */
async function readHeldResources(
  client: Coordination,
  scan: ScanOptions,
  { specs, workers }: { readonly specs: readonly TaskSpec[]; readonly workers: readonly WorkerSummary[] },
): Promise<HeldResources> {
  if (specs.every(({ needs }) => needs === undefined)) return new Map();
  const offering = workers.filter(({ record }) => record?.resources !== undefined);
  const held = new Map(offering.map(({ workerId }): [string, Resources[]] => [workerId, []]));
  const running = new Map([...(await scanAssignments(client, scan))].filter(([, workerId]) => held.has(workerId)));
  for (const [taskId, { needs }] of await readRunningSpecs(client, scan, running))
    if (needs !== undefined) held.get(running.get(taskId) as string)?.push(needs);
  return held;
}
