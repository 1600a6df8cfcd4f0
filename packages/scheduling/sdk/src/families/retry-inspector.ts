import { eachLimited, ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import {
  type Family,
  FamilyStore,
  type FamilyTask,
  listPredecessors,
  listRewinds,
  planRewind,
  type Rewind,
  readFamilyOutlines,
  readFamilyTask,
  requireCurrentData,
  requireResumable,
  TaskStoreError,
} from '@reeve/task-store';
import {
  type ChildLink,
  FamilyRecord,
  findRunEnd,
  type HandlerCall,
  hasUndoSteps,
  isSettledChild,
  type JournalEntry,
  listOwnTasks,
  listUndoneChildKeys,
  type TaskId,
} from '@reeve/tasks';
import {
  findCleanUpEntries,
  findCleanUpSteps,
  findFirstUndone,
  KEPT_MAX,
  type KeptOutcome,
  limitKept,
  listAllKept,
  listKeptOutcomes,
  listLaterUndoableChildren,
  type RetryStart,
  toResumedJournal,
  toStepLabel,
} from '@reeve/tasks/journal';
import type { HeldSignal, KeptStep } from '@reeve/workflows';
import type { CallOptions } from '../connection/call.ts';
import { ReeveError } from '../reeve-error.ts';
import type { AwaitedSignal, CleanUpStep, KeptResult, UnreversedStep } from '../results/task-handle.ts';
import { findSkippedCleanUps } from './failed-clean-ups.ts';
import { type FamilySession, shareScan } from './family-session.ts';
import { checkResumption } from './resumption-check.ts';
import { RetrySignals, toReopenedWait } from './retry-signals.ts';
import { listKeptBefore } from './retry-start.ts';
import { findRetryUndos, NO_UNDOS, type RetryUndos, toUnreversedSteps, type WorkflowChanges } from './retry-undos.ts';
import {
  type ExaminedTask,
  listLatestChildren,
  listSignalsAtRisk,
  type Proof,
  type SignalsAtRisk,
} from './signals-at-risk.ts';

const AWAITED_MAX = 100;
const CLEAN_UPS_MAX = 100;
const NAMED_MAX = 10;
const READS_IN_FLIGHT = 16;

/** Ignores that another client has retried or deleted a task. */
export const ignoreChanged = ignoreCodes('task_not_finished', 'task_unknown');

export interface InspectedRetry extends WorkflowChanges {
  /** From `findUndos`. Without them, only the flag `undoFailed` counts. */
  readonly undos?: RetryUndos;
}

/** What an operator should know before a retry. */
export interface Risks extends SignalsAtRisk, Pick<Inspection, 'cleanUps' | 'mayBeBlocked'> {
  /** The steps whose undo was due, and has failed or never ran, and those in `repeated`. */
  readonly notUndone: readonly UnreversedStep[];
  /** The work in place that the retry may repeat. */
  readonly repeated: readonly UnreversedStep[];
}

const NO_RISKS: Risks = { cleanUps: [], kept: [], awaitedAgain: [], mayBeBlocked: false, notUndone: [], repeated: [] };

/** A task that a retry resumes under its own id. */
interface ResumedTask extends Pick<FamilyTask, 'taskId' | 'run' | 'kind'> {
  /** The hash of its deduplication key. */
  readonly keyHash: string | undefined;
  readonly hasConcurrencyKeys: boolean;
  /**
   * `primary`: the primary retries it before its parent runs. `workflow`: a workflow above it asks for that when it reaches
   * the step. `maybe`: that step may start over instead, because a step before it runs again.
   */
  readonly by: 'primary' | 'workflow' | 'maybe';
}

/** What a retry would find. */
export interface Inspection {
  /** Without the root. */
  readonly resumed: readonly ResumedTask[];
  /** The hand-written clean-up steps that it would pass. */
  readonly cleanUps: readonly CleanUpStep[];
  /** The detached children that those clean-ups submitted, and that ended without success. */
  readonly failedCleanUps: readonly TaskId[];
  /** The input of `findSignals`: the tasks that it has examined, and what they keep and wait for again if they resume. */
  readonly examined: ReadonlyMap<TaskId, Examined>;
  readonly own: SignalsAtRisk;
  /** Whether a step has an open undo inside, and is not certain to resume. The retry fails if that step would start over. */
  readonly mayBeBlocked: boolean;
  /** What it does with the failures that the root's handler has caught. */
  readonly caughtWarning?: string | undefined;
  /** Why it would repeat or build on work that it must not. */
  readonly refusal: Error | undefined;
}

interface Examined extends ExaminedTask {
  /** The steps whose discarded signals can be sent again with the same id. */
  readonly freedSteps: readonly string[];
}

/** What a retry does with signals and later results. */
interface RetrySignalFindings extends SignalsAtRisk {
  /** The names of the signals that it is certain to discard. */
  readonly discarded: readonly string[];
  /** Those whose ids the task accepts again. */
  readonly freed: readonly string[];
}

/** For a fresh retry, which resumes nothing. */
export const NOTHING_RESUMED: Inspection = {
  resumed: [],
  cleanUps: [],
  failedCleanUps: [],
  examined: new Map(),
  own: { awaitedAgain: [], kept: [] },
  mayBeBlocked: false,
  refusal: undefined,
};

interface Findings extends Pick<Inspection, 'caughtWarning'> {
  readonly children: readonly (Pick<ResumedTask, 'by'> & {
    readonly task: FamilyTask;
    /** For the task of a step: a step before it that runs again. */
    readonly after?: string | undefined;
    /** For the child of a durable task: a step before its submit, or before that of an ancestor, that runs again. */
    readonly behind?: string | undefined;
    /** For the task of a step: the signals that the workflows around it hold for it. */
    readonly held?: readonly HeldSignal[] | undefined;
  })[];
  readonly cleanUps: readonly Omit<CleanUpStep, 'taskId'>[];
  readonly failedCleanUps?: readonly TaskId[];
  readonly awaitedAgain?: readonly AwaitedSignal[];
  /** The latest children before the retry. */
  readonly latest?: ExaminedTask['children'];
  readonly proofs?: ExaminedTask['proofs'];
  readonly freedSteps?: readonly string[];
  readonly kept?: readonly KeptOutcome[];
  readonly mayBeBlocked?: boolean;
  readonly refusal?: Error | undefined;
}

const NOTHING: Findings = { children: [], cleanUps: [] };

/** Follows the records from a finished task to all descendants that its retry resumes. It writes nothing. */
export class RetryInspector {
  readonly toTarget: ReturnType<typeof shareScan>;
  readonly #session: FamilySession;

  /** Use one instance per operation. */
  constructor(session: FamilySession) {
    this.#session = session;
    this.toTarget = shareScan(session);
  }

  /** Returns undefined for a task that is not in the tree. @throws ReeveError `task_not_finished` */
  readRoot(taskId: TaskId, options: CallOptions): Promise<FamilyTask | undefined> {
    const { connection, layout } = this.#session;
    return connection.run(async (client, request) => {
      const [, , task] = await Promise.all([
        client.sync(layout.root, request),
        requireCurrentData(client, layout, request),
        readFamilyTask({ client, layout }, taskId, request),
      ]);
      if (task === undefined || task.finishedZxid !== undefined) return task;
      if (await client.exists(layout.task(taskId), request))
        throw new TaskStoreError({ code: 'task_not_finished', taskId });
      return undefined;
    }, options);
  }

  readFamily(parent: FamilyTask, options: CallOptions): Promise<Family> {
    return this.#run((client, request) => new FamilyStore(this.toTarget(client)).read(parent, request), options);
  }

  /** Finds what an operator should know before a retry: nothing for a task that is not in the tree. @throws ReeveError `task_not_finished` */
  async findRisks(
    taskId: TaskId,
    { start, fresh = false, ...options }: CallOptions & { start?: RetryStart | undefined; fresh?: boolean | undefined },
  ): Promise<Risks> {
    const root = await this.readRoot(taskId, options);
    if (root === undefined) return NO_RISKS;
    const rewind = start && (await this.planRewind(root, start, options));
    const undos = await this.findUndos(root, { fresh, rewind }, options);
    const inspection = fresh ? NOTHING_RESUMED : await this.inspect(root, { rewind, undos }, options);
    const { cleanUps, mayBeBlocked } = inspection;
    const { kept, awaitedAgain } = await this.findSignals(root, { inspection, fresh }, options);
    const [notUndone, repeated] = [
      toUnreversedSteps([...undos.open, ...undos.passed]),
      toUnreversedSteps(undos.passed),
    ];
    return { cleanUps, kept, awaitedAgain, mayBeBlocked, notUndone, repeated };
  }

  async findUndos(
    root: FamilyTask,
    changes: WorkflowChanges & { readonly fresh: boolean },
    options: CallOptions,
  ): Promise<RetryUndos> {
    if (root.kind === 'plain' && root.leftovers === undefined) return NO_UNDOS;
    return this.#run(
      (client, request) => findRetryUndos(this.toTarget(client), { root, ...changes }, request),
      options,
    );
  }

  /** Completes an inspection with the signals in the rest of the family. */
  async findSignals(
    root: FamilyTask,
    { inspection, fresh, workflow }: Pick<WorkflowChanges, 'workflow'> & { inspection: Inspection; fresh: boolean },
    options: CallOptions,
  ): Promise<RetrySignalFindings> {
    if (root.kind === 'plain') return { awaitedAgain: [], kept: [], discarded: [], freed: [] };
    const { awaitedAgain, kept } = await this.#run(async (client, request) => {
      const restarted = fresh ? await this.#examineFresh(client, { root, workflow }, request) : undefined;
      return listSignalsAtRisk(this.toTarget(client), { root, ...(restarted ?? inspection) }, request);
    }, options);
    const lost = awaitedAgain.filter(({ kind }) => kind === undefined);
    const isLost = (one: KeptResult) => lost.some(({ taskId, step }) => taskId === one.taskId && step === one.name);
    const isFreed = ({ taskId, step }: AwaitedSignal) => inspection.examined.get(taskId)?.freedSteps.includes(step);
    const freed = lost.filter(isFreed).flatMap(({ signals }) => signals);
    return {
      awaitedAgain: awaitedAgain.slice(0, AWAITED_MAX),
      kept: limitKept(kept.filter((one) => !isLost(one))),
      discarded: [...new Set(lost.flatMap(({ signals }) => signals))].slice(0, AWAITED_MAX),
      freed,
    };
  }

  /** Only the definition of a workflow tells which step a pending signal is for. */
  async #examineFresh(
    client: Coordination,
    { root, workflow: corrected }: Pick<WorkflowChanges, 'workflow'> & { readonly root: FamilyTask },
    request: RequestOptions,
  ) {
    if (root.kind !== 'workflow') return undefined;
    const { readStoredRun } = await import('@reeve/workflows');
    const workflow = corrected ?? readStoredRun(root.spec.work)?.workflow;
    if (workflow === undefined) return undefined;
    const target = this.toTarget(client);
    const family = await new FamilyStore(target).read(root, request);
    const record = family.record.toRetried(Object.keys(workflow.steps));
    const retried = { parent: root, workflow, record, tasks: await this.#readTasks(client, family, request) };
    const { awaitedAgain } = await new RetrySignals(target, request).listAwaited(retried, undefined);
    const examined: ExaminedTask = { children: await listLatestChildren(root, family.record), proofs: new Map() };
    return { examined: new Map([[root.taskId, examined]]), own: { awaitedAgain, kept: [] } };
  }

  planRewind(task: FamilyTask, start: RetryStart, options: CallOptions): Promise<Rewind | undefined> {
    return this.#run((client, request) => planRewind(this.toTarget(client), { task, start }, request), options);
  }

  async inspect(
    root: FamilyTask,
    { undos = NO_UNDOS, ...changes }: InspectedRetry,
    options: CallOptions,
  ): Promise<Inspection> {
    const [resumed, cleanUps] = [new Map<TaskId, ResumedTask>(), [] as CleanUpStep[]];
    const failedCleanUps: (readonly TaskId[])[] = [];
    const kept = new Map<string, KeptResult>();
    const rewinds = new Map((changes.rewind ? listRewinds(changes.rewind) : []).map((one) => [one.task.taskId, one]));
    const awaitedAgain: AwaitedSignal[] = [];
    const examined = new Map<TaskId, Examined>();
    let refusal: Error | undefined;
    let mayBeBlocked = false;
    let caughtWarning: string | undefined;
    for (let parents: Findings['children'] = [{ task: root, by: 'primary' }]; parents.length > 0;) {
      const found: Findings[] = [];
      await eachLimited(parents.entries(), READS_IN_FLIGHT, async ([at, member]) => {
        const { task } = member;
        const own = task === root ? changes : { rewind: rewinds.get(task.taskId) };
        found[at] = await this.#run(
          (client, request) => this.#examine(client, { ...member, undos, ...own }, request),
          options,
        );
      });
      const next: Findings['children'][number][] = [];
      for (const [at, { task: parent, by }] of parents.entries()) {
        const findings = found[at] as Findings;
        if (by !== 'maybe') refusal ??= findings.refusal;
        if (parent === root) caughtWarning = findings.caughtWarning;
        mayBeBlocked ||= findings.mayBeBlocked === true;
        cleanUps.push(...findings.cleanUps.slice(0, CLEAN_UPS_MAX).map((one) => ({ taskId: parent.taskId, ...one })));
        failedCleanUps.push(findings.failedCleanUps ?? []);
        awaitedAgain.push(...(findings.awaitedAgain ?? []));
        const { latest = [], proofs = new Map(), freedSteps = [] } = findings;
        examined.set(parent.taskId, { children: latest, proofs, freedSteps });
        for (const one of (findings.kept ?? []).map((outcome) => ({ taskId: parent.taskId, ...outcome })))
          kept.set(`${one.taskId} ${one.kind} ${one.name}`, one);
        // Deleting and resubmitting ids can form a cycle.
        for (const child of findings.children.filter(
          ({ task }) => task.taskId !== root.taskId && !resumed.has(task.taskId),
        )) {
          const { taskId, run, spec, kind } = child.task;
          const how = by === 'primary' || child.by === 'maybe' ? child.by : by;
          const keys = { keyHash: spec.unique?.hash, hasConcurrencyKeys: spec.keys !== undefined };
          resumed.set(taskId, { taskId, run, kind, ...keys, by: how });
          if (kind !== 'plain') next.push({ ...child, by: how });
        }
      }
      parents = next;
    }
    const undo = await this.#run((client, request) => this.#findUndo(client, root, request), options);
    return {
      resumed: [...resumed.values()],
      cleanUps: [...cleanUps, ...undo].slice(0, CLEAN_UPS_MAX),
      failedCleanUps: failedCleanUps.flat(),
      examined,
      own: { awaitedAgain, kept: [...kept.values()] },
      mayBeBlocked,
      caughtWarning,
      refusal,
    };
  }

  async #examine(
    client: Coordination,
    { task, after, behind, held, ...changes }: Findings['children'][number] & InspectedRetry,
    request: RequestOptions,
  ): Promise<Findings> {
    if (task.kind === 'plain') return NOTHING;
    const target = this.toTarget(client);
    // An outline lacks the definition of a large workflow.
    const parent = task.kind === 'workflow' ? await readFamilyTask(target, task.taskId, request) : task;
    if (parent?.run !== task.run) return NOTHING;
    const stored = await new FamilyStore(target).read(parent, request);
    const added = changes.rewind?.entries;
    const family = added
      ? { ...stored, record: new FamilyRecord(stored.record, [...stored.record.entries, ...added]) }
      : stored;
    const own = await (parent.kind === 'workflow'
      ? this.#examineWorkflow(client, { parent, family, after: after ?? behind, held, ...changes }, request)
      : this.#examineDurable(client, { parent, family, behind, ...changes }, request));
    const findings = { ...own, latest: await listLatestChildren(parent, stored.record) };
    for (const taskId of [parent.taskId, ...(parent.retried?.freshRun ? [] : listPredecessors(parent.spec))]) {
      const refusal = await requireResumable(target, taskId, request).then(() => undefined, toRefusal);
      if (refusal !== undefined) return { ...findings, refusal };
    }
    return findings;
  }

  async #examineDurable(
    client: Coordination,
    {
      parent,
      family,
      behind,
      rewind,
      repeatCaught,
    }: { readonly parent: FamilyTask; readonly family: Family } & Pick<Findings['children'][number], 'behind'> &
      InspectedRetry,
    request: RequestOptions,
  ): Promise<Findings> {
    const families = new FamilyStore(this.toTarget(client));
    const { children, entries, repeatsCaught } = await families.listResumed(
      { parent, family, run: parent.run + 1, repeatCaught },
      request,
    );
    const { record } = family;
    const listKeys = ({ taskId }: FamilyTask) => record.listLinksTo(taskId).map(({ key }) => key);
    const retried = new Set(children.flatMap(listKeys));
    const firstUndone = findFirstUndone(entries);
    const after = firstUndone ? toStepLabel(firstUndone.name) : (rewind?.label ?? behind);
    const childKeys = [...record.keys].filter((key) => record.listTasks(key).length > 0);
    const held = await new RetrySignals(this.toTarget(client), request).readHeld(parent);
    // An approval that came too late for its wait is kept too, and the retry's wait would take it.
    const pending = new Set(held.flatMap(({ name, wait }) => (wait === undefined ? name : [])));
    const kept = [
      ...(behind === undefined || rewind ? [] : listAllKept(entries, { after: behind, childKeys })),
      ...(rewind ? listKeptBefore(rewind, { entries, family }) : listKeptOutcomes(entries)),
      ...(after === undefined ? [] : [...pending].map((name) => ({ kind: 'signal', name, after }) as const)),
    ];
    const later = [...kept, ...listLaterUndoableChildren(entries)].filter(({ kind }) => kind === 'child');
    const causes = new Map(later.map((child) => [child.name, child.after]));
    // A full list may lack later children.
    const otherwise = behind ?? (kept.length >= KEPT_MAX ? kept[0]?.after : undefined);
    const findCause = (task: FamilyTask) => listKeys(task).flatMap((key) => causes.get(key) ?? [])[0] ?? otherwise;
    // Only a handler that has got to its end has recorded which children followed an undone step.
    const isOrderKnown = firstUndone === undefined || findRunEnd(entries) !== undefined;
    const toProof = (key: string): Proof => ({
      kind: isOrderKnown && (causes.get(key) ?? otherwise) === undefined ? 'kept' : 'uncertain',
    });
    const undone = new Set(listUndoneChildKeys(entries));
    const links = childKeys.flatMap((key) => (undone.has(key) ? [] : record.listTasks(key)));
    const { taskId } = parent;
    return {
      proofs: new Map([...links.map((link) => [link.taskId, toProof(link.key)] as const)]),
      freedSteps: (rewind?.awaitedAgain ?? []).map(({ step }) => step),
      children: children.map((task) => ({
        task,
        by: 'primary',
        behind: findCause(task),
      })),
      cleanUps: listCleanUps(entries, rewind),
      failedCleanUps: await findSkippedCleanUps(this.toTarget(client), { family, entries }, request),
      awaitedAgain: [
        ...(rewind?.awaitedAgain ?? []).map((wait) => ({ taskId, ...wait })),
        // Every retry discards an answer that its wait has not received.
        ...held.flatMap(({ name, wait }) => (wait === undefined ? [] : { taskId, step: wait, signals: [name] })),
        ...(after === undefined ? [] : listReopened(entries, rewind)).map((wait) => toReopenedWait(taskId, wait)),
      ],
      kept: kept.filter(({ kind, name }) => kind !== 'child' || !retried.has(name)),
      ...(rewind === undefined && checkResumption(parent, { entries, repeatCaught: repeatsCaught })),
    };
  }

  async #examineWorkflow(
    client: Coordination,
    {
      parent,
      family,
      after,
      held,
      resetSteps = [],
      from,
      workflow: corrected,
      undos = NO_UNDOS,
    }: { readonly parent: FamilyTask; readonly family: Family } & Pick<Findings['children'][number], 'after' | 'held'> &
      InspectedRetry,
    request: RequestOptions,
  ): Promise<Findings> {
    const library = await import('@reeve/workflows');
    const { findKeptSteps, findPassedCleanUps, findStepStates, findUndoConflict, readStoredRun } = library;
    const stored = readStoredRun(parent.spec.work)?.workflow;
    if (stored === undefined) return NOTHING;
    const record = family.record.toRetried(resetSteps);
    const tasks = await this.#readTasks(client, family, request);
    const states = findStepStates(corrected ?? stored, record);
    const isRetried = ({ taskId, taskRun = 0 }: ChildLink) => (tasks.get(taskId)?.run ?? 0) > taskRun;
    const afterRetriesById = findStepStates(corrected ?? stored, record, isRetried);
    const [repeated] =
      [...states].find(
        ([name, state]) =>
          state.isReached &&
          afterRetriesById.get(name)?.isReached === false &&
          state.tasks.some(({ taskId }) => hasRunOnce(tasks.get(taskId))),
      ) ?? [];
    const hasSucceeded = ({ taskId }: ChildLink) => tasks.get(taskId)?.status?.outcome === 'succeeded';
    const keptSteps = findKeptSteps(corrected ?? stored, states, { record, outer: after, hasSucceeded });
    const causes = new Map(keptSteps.map((step) => [step.name, step.after]));
    const signals = new RetrySignals(this.toTarget(client), request);
    const retried = { parent, workflow: corrected ?? stored, record, tasks };
    const { awaitedAgain, remaining, inherited } = await signals.listAwaited(retried, held);
    const undone = new Set(
      library
        .listUndoPairs(stored)
        .flatMap(({ name, undoneName }) => (states.get(name)?.tasks.length ? undoneName : [])),
    );
    const followsUndo = (step: string) => states.get(step)?.waitsAgain === true || undone.has(step);
    const children = [...states].flatMap(([name, state]) => {
      const by = state.isReached ? ('workflow' as const) : ('maybe' as const);
      return (state.end === undefined ? state.tasks : []).flatMap(({ taskId }) => {
        const task = tasks.get(taskId);
        const isResumed = task?.status !== undefined && task.kind !== 'plain' && !isSettledChild(task.status);
        return isResumed ? [{ task, by, after: causes.get(name), held: inherited.get(taskId) ?? [] }] : [];
      });
    });
    const readUndo = (taskId: TaskId) => {
      const task = tasks.get(taskId);
      if (!hasBegun(task)) return undefined;
      return library.hasFailedUndo('undo', task?.status) ? 'incomplete' : 'succeeded';
    };
    const hasOpenUndo = new Set(undos.open.flatMap(({ line }) => line.map(({ taskId }) => taskId)));
    const failedUndos = library
      .listUndoSuspects(stored, family.record.toRetried())
      .filter(({ taskId }) => hasOpenUndo.has(taskId) || library.hasFailedUndo('work', tasks.get(taskId)?.status));
    const failedInside = failedUndos.map(({ key }) => library.readKeyStep(key));
    const resumed = new Set(children.flatMap(({ task, by }) => (by === 'workflow' ? task.taskId : [])));
    const conflict =
      corrected &&
      findUndoConflict({ stored, corrected, record: family.record, resetSteps, from, readUndo, failedInside });
    return {
      children,
      mayBeBlocked: failedUndos.some(({ taskId }) => !resumed.has(taskId)),
      awaitedAgain,
      proofs: toStepProofs(remaining, keptSteps),
      freedSteps: [...states].flatMap(([step, { end }]) => (end === undefined && followsUndo(step) ? step : [])),
      kept: keptSteps.flatMap(({ name, kind, after: cause, stands, tasks: links }) =>
        (stands ? [name] : links.filter(hasSucceeded).map(({ key }) => key)).map((key) => ({
          kind,
          name: key,
          after: cause,
        })),
      ),
      cleanUps: findPassedCleanUps(stored, record, (taskId) => hasBegun(tasks.get(taskId))).map((step) => ({ step })),
      refusal:
        conflict === undefined
          ? repeatedOnceError(parent.taskId, repeated)
          : new ReeveError({ code: 'invalid_argument', taskId: parent.taskId }, conflict),
    };
  }

  /** The retry of a workflow starts an undone step over. Retried by its own id, the step would keep the reversed work. */
  async #findUndo(client: Coordination, task: FamilyTask, request: RequestOptions): Promise<readonly CleanUpStep[]> {
    const { taskId, kind, spec } = task;
    const target = this.toTarget(client);
    const parent = spec.parent && kind !== 'plain' ? await readFamilyTask(target, spec.parent, request) : undefined;
    if (parent?.status === undefined || !hasUndoSteps(parent.spec.work as HandlerCall)) return [];
    const { findUndoOfTask, readStoredRun } = await import('@reeve/workflows');
    const run = readStoredRun(parent.spec.work);
    const family = await new FamilyStore(target).read(parent, request);
    const tasks = await this.#readTasks(client, family, request);
    const step =
      run && findUndoOfTask(run.workflow, family.record, { taskId, hasBegun: (id) => hasBegun(tasks.get(id)) });
    return step === undefined ? [] : [{ taskId: parent.taskId, step }];
  }

  async #readTasks(
    client: Coordination,
    { record }: Family,
    request: RequestOptions,
  ): Promise<Map<TaskId, FamilyTask>> {
    const tasks = await readFamilyOutlines(this.toTarget(client), listOwnTasks(record.entries), request);
    return new Map(tasks.map((task) => [task.taskId, task]));
  }

  #run<T>(work: (client: Coordination, request: RequestOptions) => Promise<T>, options: CallOptions): Promise<T> {
    return this.#session.connection.run(work, options);
  }
}

/** A step that does not stand gets a new task if its payload has changed. */
function toStepProofs(remaining: ReadonlySet<TaskId>, behind: readonly KeptStep[]): ReadonlyMap<TaskId, Proof> {
  const proofs = new Map<TaskId, Proof>([...remaining].map((taskId) => [taskId, { kind: 'kept' }]));
  for (const { stands, after, tasks } of behind)
    for (const { taskId } of tasks.filter((link) => remaining.has(link.taskId)))
      proofs.set(taskId, stands ? { kind: 'stands', after } : { kind: 'uncertain' });
  return proofs;
}

/** The waits of a durable task that were open or had timed out, and that its retry opens again. */
function listReopened(entries: readonly JournalEntry[], rewind: Rewind | undefined): readonly JournalEntry[] {
  const [resumed, discarded] = [new Set(toResumedJournal(entries)), new Set(rewind?.discarded)];
  const staysOver = (wait: JournalEntry) => wait.state !== 'pending' && resumed.has(wait) && !discarded.has(wait.name);
  return entries.filter((entry) => entry.kind === 'signal' && entry.signal === undefined && !staysOver(entry));
}

/** Leaves out the undos of the steps that start over, whose work the retry does not keep. */
function listCleanUps(entries: readonly JournalEntry[], rewind: Rewind | undefined): Findings['cleanUps'] {
  const undos = new Map(findCleanUpEntries(entries).map(({ name, undoes }) => [toStepLabel(name), undoes]));
  return findCleanUpSteps(entries).flatMap((step): Findings['cleanUps'] => {
    const undone = undos.get(step);
    if (undone === undefined) return [{ step }];
    return rewind?.discarded.includes(undone) ? [] : [{ step, incomplete: true }];
  });
}

function hasBegun(task: FamilyTask | undefined): boolean {
  return task !== undefined && (task.status?.attempts !== 0 || task.run > 0);
}

function hasRunOnce(task: FamilyTask | undefined): boolean {
  return task?.spec.repeat === 'once' && task.status?.outcome === 'succeeded';
}

/** The steps after one that was retried by its id start over, which must not repeat an at-most-once step unasked. */
function repeatedOnceError(taskId: TaskId, step: string | undefined): ReeveError | undefined {
  if (step === undefined) return undefined;
  return new ReeveError(
    { code: 'task_not_resumable', taskId },
    `The retry of workflow ${taskId} would repeat its at-most-once step ${JSON.stringify(step)}, because a step before it was retried by its id. To repeat it, retry with --from ${step}, or for a nested workflow with --from and the step that contains it.`,
  );
}

function toRefusal(error: unknown): Error {
  if (!(error instanceof TaskStoreError) || error.facts.code !== 'task_not_resumable') throw error;
  return new ReeveError({ code: error.facts.code, taskId: error.facts.taskId }, error.message, { cause: error });
}

/** Explains the clean-up steps that the retry of a task has passed. */
export function describeCleanUps(root: TaskId, cleanUps: readonly CleanUpStep[]): string {
  const toList = (steps: readonly CleanUpStep[]) => {
    const names = steps.slice(0, NAMED_MAX).map(({ taskId, step }) => {
      const name = JSON.stringify(step.slice(0, 200));
      return taskId === root ? name : `${name} of task ${taskId}`;
    });
    return `${steps.length === 1 ? 'step' : 'steps'} ${names.join(', ')}${steps.length > NAMED_MAX ? ' and more' : ''}`;
  };
  const [failedUndos, ran] = [cleanUps.filter((one) => one.incomplete), cleanUps.filter((one) => !one.incomplete)];
  return [
    failedUndos.length > 0 &&
      `The ${toList(failedUndos)} did not complete. This retry does not reverse that work. It reuses it if the handler makes the same call again, so check that it is still in place. On another path, the work is left behind.`,
    ran.length > 0 &&
      `The ${toList(ran)} may have run as a clean-up. This retry keeps the steps that succeeded, even if a clean-up has reversed them, and may run the clean-up again.`,
    // Starting over would repeat the work of a failed undo.
    failedUndos.length === 0 &&
      `If work was reversed, cancel the task and run "reeve tasks retry ${root} --fresh", which repeats every step.`,
  ]
    .filter(Boolean)
    .join(' ');
}
