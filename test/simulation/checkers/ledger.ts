import type { TaskStatus } from '@reeve/sdk';
import type { Cancellation, DeletionRequest, RetryRecord } from '@reeve/tasks';
import type { Change, Commit, Violation } from '../history.ts';
import { checkAssigned, checkUnique } from './exclusion.ts';
import { Journals } from './journals.ts';
import { isGranted } from './limits/grants.ts';
import { checkResources } from './limits/resources.ts';
import { Sessions } from './sessions.ts';
import { type Claim, isUnfinished, type Run, type StoredSpec, type Task } from './task.ts';

/** These must be empty once all tasks have finished. */
const TRANSIENT_FOLDERS = new Set([
  'retries',
  'cancels',
  'checkpoints',
  'assignments',
  'batches',
  'holds',
  'throttles',
  'signal-audit',
]);

/** A change of `/reeve/<folder>/<group>/<name>`. The group is a bucket or a worker id. */
interface Write extends Change {
  readonly commit: Commit;
  readonly folder: string;
  readonly group: string;
  readonly name: string;
}

/** Replays the commit log into the runs of each task, and checks the rules that hold after every transaction. */
export class Ledger {
  readonly sessions = new Sessions();
  readonly journals = new Journals();
  readonly tasks = new Map<string, Task>();
  readonly unfinished = new Set<Task>();
  /** Paths that the cluster still has to delete. */
  readonly transient = new Set<string>();
  /** The paths of the cancellation requests with `cascade`, by task id. */
  readonly #cascades = new Map<string, string>();
  readonly #report: (violation: Violation) => void;
  /** All batches that ever existed, by path. */
  readonly #batches = new Map<string, { readonly fence: number; readonly taskIds: readonly string[] }>();
  /** The runs that each pending deletion names, by path. A run is forgotten once an unfinished task may need it. */
  readonly #deletions = new Map<string, readonly { readonly task: Task; readonly run: Run }[]>();
  /** The tasks that the current transaction has assigned, and those for which it has begun a run. */
  readonly #assigned = new Set<Task>();
  readonly #opened = new Set<Task>();

  constructor(report: (violation: Violation) => void) {
    this.#report = report;
  }

  apply(commit: Commit): void {
    const violations = [...this.sessions.checkFence(commit), ...this.journals.apply(commit, this.tasks, this.sessions)];
    this.sessions.apply(commit);
    // A submit creates a granted assignment before its task.
    for (const change of commit.changes.toSorted((a, b) => Number(isGranted(a)) - Number(isGranted(b)))) {
      const [, , folder = '', group = '', name] = change.path.split('/');
      if (change.op === 'check' || name === undefined) continue;
      const write = { ...change, commit, folder, group, name };
      this.#applyWrite(write);
      this.#trackCascade(write);
    }
    this.#forgetNeeded();
    for (const task of this.#assigned) violations.push(...checkAssigned(task, this.unfinished));
    for (const task of this.#assigned) violations.push(...checkResources(task, this.unfinished));
    for (const task of this.#opened) violations.push(...checkUnique(task, this.unfinished));
    for (const violation of violations) this.#report(violation);
    this.#assigned.clear();
    this.#opened.clear();
  }

  /** The request of a finished task has to stay if only it records a cascade. */
  #trackCascade({ op, path, folder, name, data }: Write): void {
    if (folder === 'cancels' && op === 'delete') this.#cascades.delete(name);
    else if (folder === 'cancels' && (data as Cancellation | undefined)?.cascade) this.#cascades.set(name, path);
    const request = this.#cascades.get(name);
    if (request === undefined) return;
    const { status, removed } = this.tasks.get(name)?.runs.at(-1) ?? {};
    const isRecorded = status?.outcome === 'cancelled' && status.cancellation?.cascade === true;
    if (status !== undefined && removed === undefined && !isRecorded) this.transient.delete(request);
    else this.transient.add(request);
  }

  #applyWrite(write: Write): void {
    const { op, path, folder, name } = write;
    const task = this.tasks.get(name);
    if (op === 'delete') this.transient.delete(path);
    else if (TRANSIENT_FOLDERS.has(folder)) this.transient.add(path);
    if (folder === 'requests' && write.group === 'deletions') this.#applyDeletion(write);
    else if (folder === 'batches') this.#applyBatch(write);
    else if (folder === 'tasks' && op !== 'delete') this.#storeTask(write);
    else if (task === undefined) return;
    else if (folder === 'tasks') this.#deleteTask(task, write);
    else if (folder === 'assignments') this.#applyAssignment(task, write);
    else if (folder === 'statuses') this.#applyStatus(task, write);
    else if (folder === 'retries' && op !== 'delete') this.#applyRetryRecord(task, write);
  }

  #storeTask({ op, commit, name: id, data }: Write): void {
    const task: Task = this.tasks.get(id) ?? { id, spec: {}, runs: [], isDeleted: false, claims: new Map() };
    this.tasks.set(id, task);
    task.spec = data as StoredSpec;
    task.isDeleted = false;
    if (op === 'create') this.#beginRun(task, { start: commit, isRetry: false });
    // The primary records the `once` of a handler, which restarts no delay or deadline.
    else if (isUnfinished(task) && !this.sessions.masters.has(commit.session))
      task.runs.at(-1)?.specs.push({ commit, spec: task.spec });
  }

  #deleteTask(task: Task, { commit }: Write): void {
    if (isUnfinished(task)) this.#fail('task-lost', task, 'was deleted before it finished');
    const parentRun = this.tasks.get(task.spec.parent ?? '')?.runs.at(-1);
    const isOfOpenRun =
      parentRun !== undefined && !parentRun.end && parentRun.start.zxid < (task.runs[0]?.start.zxid ?? 0);
    if (isOfOpenRun && !task.runs.at(-1)?.isDeletionRequested && this.sessions.masters.has(commit.session))
      this.#fail('retention', task, 'was deleted while its parent ran');
    task.isDeleted = true;
    this.unfinished.delete(task);
  }

  /** A deletion that was accepted is completed, whatever crashes. */
  #applyDeletion({ op, path, data }: Write): void {
    if (op === 'delete') {
      for (const { task, run } of this.#deletions.get(path) ?? [])
        if (run.removed === undefined)
          this.#fail('deletion', task, 'was kept by a deletion, although no task needs it');
      this.#deletions.delete(path);
      return;
    }
    this.transient.add(path);
    const named = (data as DeletionRequest).runs.flatMap(({ taskId, run: number, submittedAt }) => {
      const task = this.tasks.get(taskId);
      const runs = task?.runs.slice(task.runs.findLastIndex(({ isRetry }) => !isRetry));
      const run = task?.spec.submittedAt === submittedAt ? runs?.[number] : undefined;
      return task && run ? [{ task, run }] : [];
    });
    for (const { run } of named) run.isDeletionRequested = true;
    this.#deletions.set(path, named);
    this.#forgetNeeded();
  }

  #forgetNeeded(): void {
    for (const [path, named] of this.#deletions)
      this.#deletions.set(
        path,
        named.filter(({ task }) => !this.#mayBeNeeded(task)),
      );
  }

  /** Whether its parent or a task that has joined it is unfinished, or an ancestor that may resume one of them. */
  #mayBeNeeded({ id, spec }: Task): boolean {
    const readers = new Set([spec.parent, ...this.journals.listJoiners(id)]);
    for (const reader of readers) {
      const task = this.tasks.get(reader ?? '');
      if (task !== undefined && this.unfinished.has(task)) return true;
      readers.add(task?.spec.parent);
    }
    return false;
  }

  #applyBatch({ op, path, data, commit, group: workerId }: Write): void {
    if (op === 'create') this.#batches.set(path, { fence: commit.zxid, ...(data as { taskIds: string[] }) });
    for (const task of this.#batches.get(path)?.taskIds.flatMap((id) => this.tasks.get(id) ?? []) ?? []) {
      if (op === 'delete') release(task, path, commit);
      if (op !== 'create') continue;
      claim(task, path, { workerId, fences: [commit.zxid], from: commit });
      this.#assigned.add(task);
    }
  }

  #applyAssignment(task: Task, { op, path, data, commit, group: workerId }: Write): void {
    if (op === 'create') {
      const batch = this.#batches.get(`/reeve/batches/${workerId}/${(data as { batch?: string }).batch}`);
      claim(task, path, {
        workerId,
        fences: batch === undefined ? [commit.zxid] : [commit.zxid, batch.fence],
        bundleId: (data as { bundle?: { id: string } }).bundle?.id,
        from: commit,
      });
      this.#assigned.add(task);
    } else if (op === 'delete') {
      // An assignment that replaced a batch may be left over from an attempt that had just ended in the batch.
      const mayBeLeftOver = (task.claims.get(path)?.fences.length ?? 0) > 1;
      const { masters, liveWorkers } = this.sessions;
      release(task, path, commit);
      if (mayBeLeftOver || !masters.has(commit.session) || !liveWorkers.has(workerId) || !isUnfinished(task)) return;
      this.#fail('live-assignment', task, `the primary deleted its assignment to ${workerId}, which is alive`);
    }
  }

  #applyStatus(task: Task, { op, data, commit }: Write): void {
    const run = task.runs.at(-1);
    if (run === undefined) return;
    if (op === 'delete') {
      run.removed = commit;
      if (!task.isDeleted) this.#beginRun(task, { start: commit, isRetry: true });
    } else if (!isUnfinished(task))
      this.#fail('finished-once', task, 'got a status after it was deleted or had finished');
    else {
      run.end = commit;
      run.status = data as TaskStatus;
      this.#endAttempt(task, commit, run.status);
      this.unfinished.delete(task);
    }
  }

  #applyRetryRecord(task: Task, { data, commit }: Write): void {
    // A client changes the record to start the next attempt early.
    if (this.sessions.name(commit.session) === 'client') return;
    const { lastError, spares } = data as Pick<RetryRecord, 'lastError' | 'spares'>;
    const run = task.runs.at(-1);
    run?.retryWrites.push({ ...(data as object), commit });
    this.#endAttempt(task, commit, { error: lastError });
    // `checkBreaker` judges the failures under a circuit breaker.
    if (run !== undefined && lastError?.code === 'handler_failed' && spares === undefined) run.failures += 1;
  }

  #beginRun(task: Task, run: { readonly start: Commit; readonly isRetry: boolean }): void {
    task.runs.push({
      ...run,
      failures: 0,
      specs: [{ commit: run.start, spec: task.spec }],
      claims: [],
      retryWrites: [],
    });
    this.unfinished.add(task);
    this.#opened.add(task);
  }

  /** A status or retry record ends an attempt. If a worker wrote it, it must belong to that worker's claim (I4). */
  #endAttempt(
    task: Task,
    commit: Commit,
    outcome: { result?: unknown; error?: TaskStatus['error'] | undefined },
  ): void {
    const workerId = this.sessions.workers.get(commit.session);
    const claim = [...task.claims.values()].find((candidate) => candidate.workerId === workerId);
    for (const path of task.claims.keys()) if (this.#batches.has(path)) release(task, path, commit);
    // The submit of a child may replace a task that waits.
    if (workerId === undefined || (outcome.error?.code === 'replaced' && task.claims.size === 0)) return;
    const fence = Number(/^fence (\d+)$/.exec(String(outcome.result ?? outcome.error?.message))?.[1]);
    if (claim === undefined) this.#fail('finished-once', task, `${workerId} wrote an outcome without holding the task`);
    else if (fence > 0 && !claim.fences.includes(fence)) {
      this.#fail(
        'finished-once',
        task,
        `the outcome of fence ${fence} ended the assignment with fence ${claim.fences[0]}`,
      );
    }
  }

  #fail(rule: string, task: Task, message: string): void {
    this.#report({ rule, taskId: task.id, message });
  }
}

function claim(task: Task, path: string, held: Claim): void {
  task.claims.set(path, held);
  if (isUnfinished(task)) task.runs.at(-1)?.claims.push(held);
}

function release(task: Task, path: string, commit: Commit): void {
  const held = task.claims.get(path);
  if (held !== undefined) held.to = commit;
  task.claims.delete(path);
}
