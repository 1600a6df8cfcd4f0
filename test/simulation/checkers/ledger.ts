import type { TaskSpec, TaskStatus } from '@reeve/sdk';
import { type Change, type Commit, LIMITS, type Payload, type Violation } from '../history.ts';

/** A stored task. The codec omits fields that have their default value. */
export type StoredSpec = Partial<TaskSpec>;

/** The life of a task from its submission, or a `retry()`, to its final status. */
export interface Run {
  readonly start: Commit;
  end?: Commit;
  status?: TaskStatus;
  /** When the status was deleted, by a retry or with the task. */
  removed?: Commit;
  readonly isRetry: boolean;
  /** How many failed attempts were recorded. */
  failures: number;
}

/** A worker's claim on a task: an assignment, or a place in a batch. */
interface Claim {
  readonly workerId: string;
  /** The fences that its attempt may carry: an assignment that replaces a batch continues the batch's attempt. */
  readonly fences: readonly number[];
}

export interface Task {
  readonly id: string;
  spec: StoredSpec;
  readonly runs: Run[];
  isDeleted: boolean;
  /** By the path of the assignment or batch. */
  readonly claims: Map<string, Claim>;
}

export function payloadOf({ spec: { work } }: Task): Payload {
  return (work?.kind === 'handler' ? (work.payload as Payload | null) : null) ?? {};
}

export function isUnfinished(task: Task): boolean {
  return !task.isDeleted && task.runs.at(-1)?.end === undefined;
}

const PRIMARY = '/reeve/primary';
/** Only the primary of the current term may change these as a master. */
const FENCED_FOLDERS = new Set(['tasks', 'statuses', 'retries', 'cancels', 'checkpoints', 'assignments', 'batches']);
/** These must be empty once all tasks have finished. */
const TRANSIENT_FOLDERS = new Set(['retries', 'cancels', 'checkpoints', 'assignments', 'batches']);

/** Replays the commit log into the runs of each task, and checks the rules that hold after every transaction. */
export class Ledger {
  readonly tasks = new Map<string, Task>();
  readonly unfinished = new Set<Task>();
  /** Paths that the cluster still has to delete. */
  readonly transient = new Set<string>();
  readonly #report: (violation: Violation) => void;
  /** Registered workers by session. */
  readonly #workers = new Map<string, string>();
  /** Master names by session. */
  readonly #masters = new Map<string, string>();
  readonly #batches = new Map<string, { readonly fence: number; readonly taskIds: readonly string[] }>();
  readonly #liveWorkers = new Set<string>();
  #primarySession: string | undefined;
  #primaryName: string | undefined;

  constructor(report: (violation: Violation) => void) {
    this.#report = report;
  }

  /** The master that began the current term. */
  get primaryName(): string | undefined {
    return this.#primaryName;
  }

  /** Whether the session that began the current term is still open. */
  get hasPrimary(): boolean {
    return this.#primarySession !== undefined;
  }

  sessionName(session: string): string {
    return this.#workers.get(session) ?? this.#masters.get(session) ?? 'client';
  }

  apply(commit: Commit): void {
    if (commit.closesSession) this.#liveWorkers.delete(this.#workers.get(commit.session) ?? '');
    if (commit.closesSession && commit.session === this.#primarySession) this.#primarySession = undefined;
    this.#checkFence(commit);
    const claimed = new Set<Task>();
    const opened = new Set<Task>();
    for (const change of commit.changes) {
      if (change.op === 'check') continue;
      const [, , folder = '', group = '', leaf] = change.path.split('/');
      if (leaf === undefined) this.#applyMembership(commit, change, { folder, name: group });
      else if (folder === 'batches') this.#applyBatch(commit, change, { workerId: group, claimed });
      else if (folder === 'tasks') this.#applyTask(commit, change, { taskId: leaf, opened });
      else this.#applyToTask(commit, change, { folder, group, task: this.tasks.get(leaf), claimed, opened });
      if (leaf === undefined || !TRANSIENT_FOLDERS.has(folder)) continue;
      if (change.op === 'delete') this.transient.delete(change.path);
      else this.transient.add(change.path);
    }
    for (const task of claimed) this.#checkClaim(task);
    for (const task of opened) this.#checkUnique(task);
  }

  #fail(rule: string, task: Task, message: string): void {
    this.#report({ rule, taskId: task.id, message });
  }

  #checkFence({ session, changes }: Commit): void {
    const master = this.#masters.get(session);
    const write = changes.find(({ op, path }) => {
      const [, , folder = '', , leaf] = path.split('/');
      return op !== 'check' && leaf !== undefined && FENCED_FOLDERS.has(folder);
    });
    if (master === undefined || write === undefined) return;
    if (session === this.#primarySession && changes[0]?.op === 'check' && changes[0].path === PRIMARY) return;
    this.#report({
      rule: 'one-writer',
      message: `${master} wrote ${write.path} without the fence of the current term`,
    });
  }

  #applyMembership(
    { session }: Commit,
    { op, data }: Change,
    { folder, name }: { folder: string; name: string },
  ): void {
    if (folder === 'primary' && op === 'set_data') {
      this.#primarySession = session;
      this.#primaryName = (data as { masterId: string }).masterId;
      this.#masters.set(session, this.#primaryName);
    } else if (folder === 'masters' && name !== '' && op === 'create' && !this.#masters.has(session)) {
      this.#masters.set(session, 'standby');
    } else if (folder === 'workers' && name !== '' && op === 'create') {
      this.#workers.set(session, name);
      this.#liveWorkers.add(name);
    } else if (folder === 'workers' && op === 'delete') this.#liveWorkers.delete(name);
  }

  #applyTask(commit: Commit, { op, data }: Change, { taskId, opened }: { taskId: string; opened: Set<Task> }): void {
    const task: Task = this.tasks.get(taskId) ?? {
      id: taskId,
      spec: {},
      runs: [],
      isDeleted: false,
      claims: new Map(),
    };
    this.tasks.set(taskId, task);
    if (op === 'delete') return this.#deleteTask(commit, task);
    task.spec = data as StoredSpec;
    if (op !== 'create') return;
    task.isDeleted = false;
    task.runs.push({ start: commit, isRetry: false, failures: 0 });
    this.unfinished.add(task);
    opened.add(task);
  }

  #deleteTask(commit: Commit, task: Task): void {
    if (isUnfinished(task)) this.#fail('task-lost', task, 'was deleted before it finished');
    const parent = this.tasks.get(task.spec.parent ?? '');
    const parentRun = parent?.runs.at(-1);
    const isNeeded =
      parent !== undefined && isUnfinished(parent) && (parentRun?.start.zxid ?? 0) < (task.runs[0]?.start.zxid ?? 0);
    if (isNeeded && this.#masters.has(commit.session))
      this.#fail('retention', task, 'was deleted while its parent ran');
    task.isDeleted = true;
    this.unfinished.delete(task);
  }

  #applyBatch(
    { zxid }: Commit,
    { op, path, data }: Change,
    { workerId, claimed }: { workerId: string; claimed: Set<Task> },
  ): void {
    if (op === 'create') this.#batches.set(path, { fence: zxid, taskIds: (data as { taskIds: string[] }).taskIds });
    for (const taskId of this.#batches.get(path)?.taskIds ?? []) {
      const task = this.tasks.get(taskId);
      if (task === undefined) continue;
      if (op === 'delete') task.claims.delete(path);
      else claimed.add(task) && task.claims.set(path, { workerId, fences: [zxid] });
    }
  }

  #applyToTask(commit: Commit, change: Change, { folder, group, task, claimed, opened }: TaskChange): void {
    const { op, path, data } = change;
    if (folder === 'statuses' && op === 'create' && (task === undefined || task.isDeleted)) {
      return this.#report({ rule: 'finished-once', message: `${path} was written for a task that does not exist` });
    }
    const run = task?.runs.at(-1);
    if (task === undefined || run === undefined) return;
    if (folder === 'assignments') this.#applyAssignment(commit, change, { task, workerId: group, claimed });
    else if (folder === 'statuses' && op === 'create') {
      const status = data as TaskStatus;
      this.#endAttempt(commit, task, status);
      Object.assign(run, { end: commit, status });
      this.unfinished.delete(task);
    } else if (folder === 'statuses' && op === 'delete') {
      run.removed = commit;
      if (task.isDeleted) return;
      task.runs.push({ start: commit, isRetry: true, failures: 0 });
      this.unfinished.add(task);
      opened.add(task);
    } else if (folder === 'retries' && op !== 'delete' && this.sessionName(commit.session) !== 'client') {
      const { lastError } = data as { lastError?: TaskStatus['error'] };
      this.#endAttempt(commit, task, { error: lastError });
      if (lastError?.code === 'handler_failed') run.failures += 1;
    }
  }

  #applyAssignment(commit: Commit, { op, path, data }: Change, { task, workerId, claimed }: AssignmentChange): void {
    if (op === 'create') {
      const { batch } = data as { batch?: string };
      const batchFence = this.#batches.get(`/reeve/batches/${workerId}/${batch}`)?.fence;
      task.claims.set(path, { workerId, fences: [commit.zxid, batchFence ?? commit.zxid] });
      claimed.add(task);
    } else if (op === 'delete') {
      const isFromBatch = new Set(task.claims.get(path)?.fences).size > 1;
      task.claims.delete(path);
      if (!this.#masters.has(commit.session) || !this.#liveWorkers.has(workerId) || !isUnfinished(task)) return;
      // An assignment that replaced a batch may be left over from an attempt that had just ended in the batch.
      if (!isFromBatch)
        this.#fail('live-assignment', task, `the primary deleted its assignment to ${workerId}, which is alive`);
    }
  }

  /** A status or retry record ends an attempt. If a worker wrote it, it must belong to the claim that the worker holds. */
  #endAttempt(
    { session }: Commit,
    task: Task,
    outcome: { result?: unknown; error?: TaskStatus['error'] | undefined },
  ): void {
    const workerId = this.#workers.get(session);
    const claim = [...task.claims.values()].find((candidate) => candidate.workerId === workerId);
    for (const path of task.claims.keys()) if (this.#batches.has(path)) task.claims.delete(path);
    if (workerId === undefined || outcome.error?.code === 'replaced') return;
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

  #checkClaim(task: Task): void {
    if (task.claims.size > 1) this.#fail('one-assignment', task, `is held by ${[...task.claims.keys()].join(' and ')}`);
    const { keys = [], queue } = task.spec;
    const countAssigned = (matches: (spec: StoredSpec) => boolean | undefined) =>
      [...this.unfinished].filter(({ spec, claims }) => claims.size > 0 && matches(spec)).length;
    for (const key of keys) {
      const assigned = countAssigned((spec) => spec.keys?.includes(key));
      const limit = key.startsWith('serial:') ? 1 : LIMITS.perKey;
      if (assigned > limit) this.#fail('key-limit', task, `${assigned} tasks with the key ${key} are assigned`);
    }
    if (queue === LIMITS.queue && countAssigned((spec) => spec.queue === queue) > LIMITS.perQueue) {
      this.#fail('queue-limit', task, `more than ${LIMITS.perQueue} tasks of the queue ${queue} are assigned`);
    }
  }

  #checkUnique(task: Task): void {
    const { unique } = task.spec;
    if (unique === undefined || unique.while === 'waiting') return;
    const other = [...this.unfinished].find(
      (candidate) => candidate !== task && candidate.spec.unique?.hash === unique.hash,
    );
    if (other !== undefined)
      this.#fail('unique', task, `is unfinished together with ${other.id}, which has the same unique key`);
  }
}

interface AssignmentChange {
  readonly task: Task;
  readonly workerId: string;
  readonly claimed: Set<Task>;
}

interface TaskChange {
  readonly folder: string;
  readonly group: string;
  readonly task: Task | undefined;
  /** The tasks that the transaction has assigned. */
  readonly claimed: Set<Task>;
  /** The tasks for which the transaction has begun a run. */
  readonly opened: Set<Task>;
}
