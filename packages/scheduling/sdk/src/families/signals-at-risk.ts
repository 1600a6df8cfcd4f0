/*
 * Lists the signals of a family that a manual retry puts at risk. A signal is at risk unless the inspection has proved that the
 * retry keeps its task and runs nothing in front of it again. A list of the ways to lose a signal would always miss one.
 */

import { eachLimited } from '@reeve/base';
import type { RequestOptions } from '@reeve/client';
import { FamilyStore, type FamilyTarget, type FamilyTask, readFamilyOutlines, readFamilyTask } from '@reeve/task-store';
import type { FamilyRecord, JournalEntry, TaskId } from '@reeve/tasks';
import type { AwaitedSignal, KeptResult } from '../results/task-handle.ts';
import { RetrySignals, toReopenedWait } from './retry-signals.ts';

/** A stored journal has up to 10 MiB. */
const TASKS_IN_FLIGHT = 8;
const SIGNALS_PER_STEP_MAX = 100;

/**
 * What the records prove about a child. `kept`: it stands or resumes, and nothing in front of it runs again. `stands`: it keeps
 * its result behind a step that runs again. `uncertain`: it is behind such a step, and the replay may start it over.
 */
export type Proof = { readonly kind: 'kept' | 'uncertain' } | { readonly kind: 'stands'; readonly after: string };

interface Child {
  readonly taskId: TaskId;
  /** Its step, or its `childKey`. */
  readonly step: string;
}

/** A task that the retry resumes. The inspection has judged its own signals for that case. */
export interface ExaminedTask {
  readonly children: readonly Child[];
  /** A child without one counts as replaced. */
  readonly proofs: ReadonlyMap<TaskId, Proof>;
}

/** A replaced child is named by the step around it, because its own id is of no use after the retry. */
type Fate = Proof | { readonly kind: 'lost'; readonly place?: Pick<AwaitedSignal, 'taskId' | 'step'> };

interface Member {
  readonly task: FamilyTask;
  readonly fate: Fate;
}

export interface SignalsAtRisk {
  readonly awaitedAgain: readonly AwaitedSignal[];
  readonly kept: readonly KeptResult[];
}

interface Retry {
  readonly root: FamilyTask;
  /** Lacks a root that starts over. */
  readonly examined: ReadonlyMap<TaskId, ExaminedTask>;
  /** What the inspection has found in the examined tasks. */
  readonly own: SignalsAtRisk;
}

/** Walks the family once, and reads nothing below a child that is kept and does not resume. */
export async function listSignalsAtRisk(
  target: FamilyTarget,
  { root, examined, own }: Retry,
  request: RequestOptions,
): Promise<SignalsAtRisk> {
  const [awaited, kept] = [[...own.awaitedAgain], [] as KeptResult[]];
  // Deleting and resubmitting ids can form a cycle.
  const fates = new Map<TaskId, Fate>([[root.taskId, { kind: examined.has(root.taskId) ? 'kept' : 'lost' }]]);
  for (let tasks: readonly FamilyTask[] = [root]; tasks.length > 0;) {
    const found: (SignalsAtRisk & { readonly children: readonly Child[] })[] = [];
    await eachLimited(tasks.entries(), TASKS_IN_FLIGHT, async ([at, task]) => {
      const children = examined.get(task.taskId)?.children ?? (await readChildren(target, task, request));
      const member = { task, fate: fates.get(task.taskId) as Fate };
      found[at] = { children, ...(await readSignals(new RetrySignals(target, request), member)) };
    });
    const below: TaskId[] = [];
    for (const [at, { taskId: parent }] of tasks.entries()) {
      const { children, ...signals } = found[at] as (typeof found)[number];
      for (const one of signals.awaitedAgain) awaited.push(one);
      for (const one of signals.kept) kept.push(one);
      for (const child of children.filter(({ taskId }) => !fates.has(taskId))) {
        const fate = toChildFate(fates.get(parent) as Fate, { parent, child, proofs: examined.get(parent)?.proofs });
        fates.set(child.taskId, fate);
        if (fate.kind !== 'kept' || examined.has(child.taskId)) below.push(child.taskId);
      }
    }
    tasks = (below.length === 0 ? [] : await readFamilyOutlines(target, below, request)).filter(mayHaveSignals);
  }
  const isCertain = ({ taskId, kind }: KeptResult) => kind !== 'signal' || fates.get(taskId)?.kind === 'kept';
  return { awaitedAgain: mergeSteps(awaited), kept: [...own.kept.filter(isCertain), ...kept] };
}

/** Lists the latest task of each step, item and `childKey`. The retries that replaced the earlier ones have named their signals. */
export async function listLatestChildren({ kind }: FamilyTask, record: FamilyRecord): Promise<readonly Child[]> {
  const toStep = kind === 'workflow' ? (await import('@reeve/workflows')).readKeyStep : (key: string) => key;
  const latest = new Map([...record.keys].map((key) => [key.replace(/ \(run \d+\)$/, ''), record.listTasks(key)[0]]));
  return [...latest].flatMap(([key, link]) => (link && !link.joined ? { taskId: link.taskId, step: toStep(key) } : []));
}

async function readChildren(
  target: FamilyTarget,
  { taskId, kind }: FamilyTask,
  request: RequestOptions,
): Promise<readonly Child[]> {
  // An outline lacks the definition of a large workflow.
  const task = kind === 'plain' ? undefined : await readFamilyTask(target, taskId, request);
  return task ? listLatestChildren(task, (await new FamilyStore(target).read(task, request)).record) : [];
}

/** A durable task has no journal before its first attempt. */
function mayHaveSignals({ kind, status }: FamilyTask): boolean {
  return kind !== 'plain' || (status?.attempts ?? 0) === 0;
}

function toChildFate(
  above: Fate,
  { parent, child, proofs }: { parent: TaskId; child: Child; proofs: ExaminedTask['proofs'] | undefined },
): Fate {
  const lost = { kind: 'lost', place: { taskId: parent, step: child.step } } as const;
  if (above.kind === 'lost') return above.place ? above : lost;
  if (proofs === undefined) return above;
  const proof = proofs.get(child.taskId);
  if (proof === undefined) return lost;
  return above.kind === 'kept' ? proof : above;
}

async function readSignals(signals: RetrySignals, { task, fate }: Member): Promise<SignalsAtRisk> {
  if (fate.kind === 'kept') return { awaitedAgain: [], kept: [] };
  const { taskId } = task;
  const [entries, held] = await Promise.all([signals.readEntries(task), signals.readHeld(task)]);
  const toStep = task.kind === 'workflow' ? (await import('@reeve/workflows')).toStepName : toName;
  const waits = [...new Map(entries.flatMap((entry) => (entry.kind === 'signal' ? [[toStep(entry), entry]] : [])))];
  const received = waits.flatMap(([step, { signal }]) => (signal ? { step, signals: [signal.name] } : []));
  if (fate.kind === 'stands') {
    const { after } = fate;
    return { awaitedAgain: [], kept: received.map(({ step }) => ({ taskId, kind: 'signal', name: step, after })) };
  }
  const all = [...received, ...held.map(({ name, wait = name }) => ({ step: wait, signals: [name] }))];
  const place = fate.kind === 'lost' ? fate.place : undefined;
  // A link to a replaced durable child has its old id. One to a nested workflow may have the id of the root.
  const mayReopen = task.status?.outcome !== 'succeeded' || fate.kind === 'lost';
  const unanswered = mayReopen && (place === undefined || task.kind === 'workflow') ? waits : [];
  return {
    awaitedAgain: [
      ...all.map((one) => ({ taskId, ...one, ...place, ...(fate.kind === 'uncertain' && { kind: fate.kind }) })),
      ...unanswered.flatMap(([step, wait]) => (wait.signal ? [] : { ...toReopenedWait(taskId, wait), step, ...place })),
    ],
    kept: [],
  };
}

function toName({ name }: JournalEntry): string {
  return name;
}

/** Names each step once, with its gravest risk: a certain loss, then an uncertain one, then a wait that reopens. */
function mergeSteps(awaited: readonly AwaitedSignal[]): readonly AwaitedSignal[] {
  const steps = new Map<string, AwaitedSignal>();
  for (const kind of [undefined, 'uncertain', 'reopened']) {
    for (const one of awaited.filter((other) => other.kind === kind)) {
      const key = `${one.taskId} ${one.step}`;
      const first = steps.get(key) ?? one;
      const signals = [...new Set([...first.signals, ...one.signals])].slice(0, SIGNALS_PER_STEP_MAX);
      if (first.kind === kind) steps.set(key, { ...first, signals });
    }
  }
  return [...steps.values()];
}
