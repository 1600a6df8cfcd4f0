import type { TaskId } from './task.ts';

/** How many buckets tasks, statuses and retries are spread over: no child list nears the 1 MB packet limit. */
export const BUCKETS = 256;

/** The names of all buckets, `00` … `ff`. */
export const buckets: readonly string[] = Array.from({ length: BUCKETS }, (_, i) => i.toString(16).padStart(2, '0'));

/** The bucket of a task: its last byte, the random end of a UUID version 7. */
export function bucketOf(taskId: TaskId): string {
  return taskId.slice(-2);
}

/** What a znode below the root is. */
export type PathKind =
  | { readonly kind: 'task' | 'status' | 'retry' | 'cancel' | 'checkpoint'; readonly taskId: TaskId }
  | { readonly kind: 'worker' | 'assignments' | 'progress'; readonly workerId: string }
  | { readonly kind: 'assignment'; readonly workerId: string; readonly taskId: TaskId };

/** The folders whose children are tasks, by bucket. */
export const BUCKET_FOLDERS = ['tasks', 'statuses', 'retries', 'cancels', 'checkpoints'] as const;

const KIND_OF: Readonly<Record<string, 'task' | 'status' | 'retry' | 'cancel' | 'checkpoint'>> = {
  tasks: 'task',
  statuses: 'status',
  retries: 'retry',
  cancels: 'cancel',
  checkpoints: 'checkpoint',
};

/** Where the platform's records live as znodes, under one root. */
export class Layout {
  /** Without a final slash; the empty string is the top of the tree. */
  readonly root: string;
  readonly masters: string;
  readonly primary: string;
  readonly workers: string;
  readonly tasks: string;
  readonly assignments: string;
  readonly batches: string;
  readonly statuses: string;
  readonly retries: string;
  readonly cancels: string;
  readonly checkpoints: string;
  readonly progress: string;
  readonly uniques: string;
  /** Marks of tasks whose end somebody is to be told of. */
  readonly notices: string;
  /** Says why a namespace takes no tasks; empty, or not there, while it takes some. */
  readonly full: string;

  constructor(root = '/reeve') {
    this.root = root;
    this.masters = `${root}/masters`;
    this.primary = `${root}/primary`;
    this.workers = `${root}/workers`;
    this.tasks = `${root}/tasks`;
    this.assignments = `${root}/assignments`;
    this.batches = `${root}/batches`;
    this.statuses = `${root}/statuses`;
    this.retries = `${root}/retries`;
    this.cancels = `${root}/cancels`;
    this.checkpoints = `${root}/checkpoints`;
    this.progress = `${root}/progress`;
    this.uniques = `${root}/uniques`;
    this.notices = `${root}/notices`;
    this.full = `${root}/full`;
  }

  task(taskId: TaskId): string {
    return `${this.tasks}/${bucketOf(taskId)}/${taskId}`;
  }

  status(taskId: TaskId): string {
    return `${this.statuses}/${bucketOf(taskId)}/${taskId}`;
  }

  retry(taskId: TaskId): string {
    return `${this.retries}/${bucketOf(taskId)}/${taskId}`;
  }

  /** The wish that a task be cancelled: created by anyone, removed with the final status. */
  cancel(taskId: TaskId): string {
    return `${this.cancels}/${bucketOf(taskId)}/${taskId}`;
  }

  /** What attempts of a task have saved for the next one. */
  checkpoint(taskId: TaskId): string {
    return `${this.checkpoints}/${bucketOf(taskId)}/${taskId}`;
  }

  /** How far the tasks of a worker are. */
  progressOf(workerId: string): string {
    return `${this.progress}/${workerId}`;
  }

  /** Who holds a unique key, by its hash. */
  unique(hash: string): string {
    return `${this.uniques}/${hash.slice(-2)}/${hash}`;
  }

  /** That somebody is to be told of the end of a task, and was not yet. */
  notice(taskId: TaskId): string {
    return `${this.notices}/${bucketOf(taskId)}/${taskId}`;
  }

  /** That no worker was given a task yet that has this key. Whoever deletes it decides: the primary, or who replaces the task. */
  unstarted(hash: string, taskId: TaskId): string {
    return `${this.unique(hash)}/${taskId}`;
  }

  worker(workerId: string): string {
    return `${this.workers}/${workerId}`;
  }

  assignmentsOf(workerId: string): string {
    return `${this.assignments}/${workerId}`;
  }

  assignment(workerId: string, taskId: TaskId): string {
    return `${this.assignments}/${workerId}/${taskId}`;
  }

  /** The tasks that a worker was given together. */
  batchesOf(workerId: string): string {
    return `${this.batches}/${workerId}`;
  }

  batch(workerId: string, name: string): string {
    return `${this.batches}/${workerId}/${name}`;
  }

  /** The worker that a batch at `path` is for; undefined when no batch lies there. */
  ownerOfBatch(path: string): string | undefined {
    if (!path.startsWith(this.batches)) return undefined;
    const [workerId, name] = path.slice(this.batches.length + 1).split('/');
    return name === undefined ? undefined : workerId;
  }

  /** What `path` is; undefined for folders and for what is not ours. */
  locate(path: string): PathKind | undefined {
    const start = this.root.length + 1;
    const afterFolder = path.indexOf('/', start);
    if (afterFolder < 0 || !path.startsWith(this.root) || path.charCodeAt(start - 1) !== 47) return undefined;
    const folder = path.slice(start, afterFolder);
    const afterGroup = path.indexOf('/', afterFolder + 1);
    const group = afterGroup < 0 ? path.slice(afterFolder + 1) : path.slice(afterFolder + 1, afterGroup);
    const leaf = afterGroup < 0 ? undefined : path.slice(afterGroup + 1);
    return leaf === undefined ? ofWorker(folder, group) : ofTask(folder, group, leaf as TaskId);
  }
}

function ofWorker(folder: string, workerId: string): PathKind | undefined {
  if (folder === 'workers') return { kind: 'worker', workerId };
  return folder === 'assignments' || folder === 'progress' ? { kind: folder, workerId } : undefined;
}

function ofTask(folder: string, group: string, taskId: TaskId): PathKind | undefined {
  if (folder === 'assignments') return { kind: 'assignment', workerId: group, taskId };
  const kind = KIND_OF[folder];
  return kind !== undefined && group === bucketOf(taskId) ? { kind, taskId } : undefined;
}
