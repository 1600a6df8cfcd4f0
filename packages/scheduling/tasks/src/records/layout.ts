import { AuditLayout } from '../cluster/audit-layout.ts';
import { SIGNAL_AUDIT_INBOXES, type SignalAuditInbox } from '../durable/signal-audit.ts';
import { RootedPaths } from './rooted-paths.ts';
import type { TaskId } from './task.ts';

/** Tasks, statuses and retries are spread over this many buckets, so that no child list nears the 1 MB packet limit. */
export const BUCKETS = 256;

/** The names of all buckets, `00` … `ff`. */
export const buckets: readonly string[] = Array.from({ length: BUCKETS }, (_, i) => i.toString(16).padStart(2, '0'));

/** Returns a task's bucket: the last byte of its UUIDv7, which is random. */
export function bucketOf(taskId: TaskId): string {
  return taskId.slice(-2);
}

const HEX_VALUES = Array.from({ length: 128 }, (_, code) => Number.parseInt(String.fromCharCode(code), 16));

/** Returns the position of a task's bucket in `buckets` without creating a string, or NaN for an invalid id. */
export function bucketIndexOf(taskId: TaskId): number {
  const high = HEX_VALUES[taskId.charCodeAt(taskId.length - 2)] ?? Number.NaN;
  const low = HEX_VALUES[taskId.charCodeAt(taskId.length - 1)] ?? Number.NaN;
  const byte = high * 16 + low;
  return Number.isNaN(byte) ? byte : (byte | 0) % BUCKETS;
}

/** The meaning of a path below the root. */
export type PathKind =
  | { readonly kind: 'task' | 'status' | 'retry' | 'cancel' | 'checkpoint'; readonly taskId: TaskId }
  | { readonly kind: 'worker' | 'assignments' | 'progress'; readonly workerId: string }
  | { readonly kind: 'assignment'; readonly workerId: string; readonly taskId: TaskId };

/** A task's znode below one of `JOURNAL_FOLDERS`, or a child of that. */
export interface JournalPath {
  readonly kind: (typeof JOURNAL_FOLDERS)[number];
  readonly taskId: TaskId;
  /** Undefined for the folder itself. */
  readonly child: string | undefined;
}

/** The bucketed folders in which only some tasks have a znode. Their buckets are created on first use. */
export const JOURNAL_FOLDERS = ['steps', 'signals', 'streams', 'links', 'requests'] as const;

/** The bucketed folders whose children are named by task id. */
export const BUCKET_FOLDERS = ['tasks', 'statuses', 'retries', 'cancels', 'checkpoints'] as const;

const KIND_BY_FOLDER: ReadonlyMap<string, 'task' | 'status' | 'retry' | 'cancel' | 'checkpoint'> = new Map([
  ['tasks', 'task'],
  ['statuses', 'status'],
  ['retries', 'retry'],
  ['cancels', 'cancel'],
  ['checkpoints', 'checkpoint'],
]);

/** The znode paths of all records below one root. The fields that are functions can be passed as callbacks. */
export class Layout extends RootedPaths {
  readonly masters = `${this.root}/masters`;
  readonly primary = `${this.root}/primary`;
  readonly workers = `${this.root}/workers`;
  readonly tasks = `${this.root}/tasks`;
  readonly assignments = `${this.root}/assignments`;
  readonly batches = `${this.root}/batches`;
  readonly statuses = `${this.root}/statuses`;
  readonly retries = `${this.root}/retries`;
  readonly cancels = `${this.root}/cancels`;
  readonly checkpoints = `${this.root}/checkpoints`;
  readonly steps = `${this.root}/steps`;
  readonly signals = `${this.root}/signals`;
  readonly streams = `${this.root}/streams`;
  readonly links = `${this.root}/links`;
  readonly requests = `${this.root}/requests`;
  /** Holds each `DeletionRequest`. It is apart from the buckets of `requests`, in which workers may write. */
  readonly deletions = `${this.root}/requests/deletions`;
  /** Holds the audit log of signals. Its children are the inboxes. */
  readonly signalAudit = `${this.root}/signal-audit`;
  readonly auditLog = new AuditLayout(this.root);
  readonly progress = `${this.root}/progress`;
  readonly uniques = `${this.root}/uniques`;
  /** Markers of tasks that need a completion notification. */
  readonly notices = `${this.root}/notices`;
  /** Pauses of keys that handlers requested. */
  readonly holds = `${this.root}/holds`;
  /** The requests of running attempts to try a step that has keys. Its buckets are created on first use. */
  readonly permits = `${this.root}/permits`;
  /** The usage of rate limits that a new primary must know. */
  readonly throttles = `${this.root}/throttles`;
  /** Holds the reason why a namespace rejects tasks. Empty or missing while it accepts them. */
  readonly full = `${this.root}/full`;
  /** Lists the queues that have reached their maximum backlog. Empty or missing while no queue has one. */
  readonly fullQueues = `${this.root}/full-queues`;
  /** Holds the primary's `SlotGrant`. Empty or missing while it grants nothing. */
  readonly slotGrant = `${this.root}/slot-grant`;
  /** The number of tasks by queue and state, as the primary last published it. */
  readonly counts = `${this.root}/counts`;
  /** Holds the pages of the index of tasks that are due much later. */
  readonly delayIndex = `${this.root}/delay-index`;
  /** Holds the version of the namespace's data. */
  readonly dataVersion = `${this.root}/data-version`;
  /** Exists in a namespace that was restored from a backup, and records when. */
  readonly restored = `${this.root}/restored`;
  /** Holds a `BlobStoreRecord`. Its ephemeral children are the permits to upload. */
  readonly blobs = `${this.root}/blobs`;
  /** Each child holds an `OutboxRecord`. */
  readonly outboxes = `${this.root}/outboxes`;
  /** The name of each child is a handler and one of its sensitive paths. */
  readonly sensitive = `${this.root}/sensitive`;
  /** Each child holds an `EventRecord`. */
  readonly events = `${this.root}/events`;

  readonly task = inBuckets(this.tasks);

  readonly status = inBuckets(this.statuses);

  readonly retry = inBuckets(this.retries);

  /** A cancellation request. Created by a client, and removed with the final status. */
  readonly cancel = inBuckets(this.cancels);

  /** The checkpoint for a task's next attempt. */
  readonly checkpoint = inBuckets(this.checkpoints);

  /** The journal of a durable task. */
  readonly stepsOf = inBuckets(this.steps);

  /** The pending signals of a task, and a receipt for every signal that it was sent. */
  readonly signalsOf = inBuckets(this.signals);

  /** The head of a task's streams. Its children are the sealed pages and the published state. */
  readonly streamsOf = inBuckets(this.streams);

  /** The family record of a workflow or durable task. Its children are the pages. */
  readonly linksOf = inBuckets(this.links);

  /** A `FamilyRequest` about a task. */
  readonly request = inBuckets(this.requests);

  published(taskId: TaskId): string {
    return `${this.streamsOf(taskId)}/published`;
  }

  /** Exists once a child that the task needs to resume was deleted. Every release discards it with the task's signals. */
  readonly incomplete = (taskId: TaskId): string => `${this.signalsOf(taskId)}/~incomplete`;

  /** Exists if a retry of the task may start at-most-once work again. */
  readonly once = (taskId: TaskId): string => `${this.signalsOf(taskId)}/~once`;

  /** With an id appended, exists if the task has waited for that task, which needs a serial key of an ancestor. */
  blockedBy(taskId: TaskId): string {
    return `${this.signalsOf(taskId)}/~blocked-by-`;
  }

  /** Audit entries of signals that the primary has not moved into the log yet. */
  signalAuditInbox(inbox: SignalAuditInbox): string {
    return `${this.signalAudit}/${inbox}`;
  }

  /** Parents first. */
  get signalAuditFolders(): readonly string[] {
    return [this.signalAudit, ...SIGNAL_AUDIT_INBOXES.map((inbox) => this.signalAuditInbox(inbox))];
  }

  /** `id` is unique among all attempts of the task. */
  permit(taskId: TaskId, id: string): string {
    return `${this.permits}/${bucketOf(taskId)}/${taskId}~${id}`;
  }

  /** Returns the task of the permit at `path`, or undefined if the path is not a permit. */
  ownerOfPermit(path: string): TaskId | undefined {
    if (!path.startsWith(this.permits)) return undefined;
    const [rest, , name] = path.slice(this.permits.length).split('/');
    return rest === '' ? (name?.split('~')[0] as TaskId | undefined) : undefined;
  }

  /** The progress of a worker's tasks. */
  readonly progressOf = inFolder(this.progress);

  /** Exists if the holder in this version of a key was deleted after it was cancelled or had expired. */
  undone(hash: string, version: number): string {
    return `${this.unique(hash)}/undone-${version}`;
  }

  /** The holder of a deduplication key, by its hash. */
  readonly unique = (hash: string): string => `${this.uniques}/${hash.slice(-2)}/${hash}`;

  /** Names the task that the outbox row with this id has joined. Like a key, it is deleted after that task. */
  outboxJoin(rowId: TaskId): string {
    return this.unique(`id-outbox-${rowId}`);
  }

  readonly event = inFolder(this.events);

  /** The receipt of an emit, by the hash of its event and id. It is deleted like a key. */
  emitReceipt(hash: string): string {
    return this.unique(`id-event-${hash}`);
  }

  isEmitReceipt(path: string): boolean {
    return path.startsWith(this.uniques) && path.includes('/id-event-', this.uniques.length);
  }

  /** The marker of a pending completion notification. */
  readonly notice = inBuckets(this.notices);

  /**
   * Marks a key's task as never assigned. The primary assigning it and a client replacing it race to delete the marker.
   */
  unstarted(hash: string, taskId: TaskId): string {
    return `${this.unique(hash)}/${taskId}`;
  }

  readonly worker = inFolder(this.workers);

  readonly assignmentsOf = inFolder(this.assignments);

  assignment(workerId: string, taskId: TaskId): string {
    return `${this.assignments}/${workerId}/${taskId}`;
  }

  /** The folder of a worker's batches. */
  readonly batchesOf = inFolder(this.batches);

  batch(workerId: string, name: string): string {
    return `${this.batches}/${workerId}/${name}`;
  }

  /** Returns the worker of the batch at `path`, or undefined if the path is not a batch. */
  ownerOfBatch(path: string): string | undefined {
    if (!path.startsWith(this.batches)) return undefined;
    const [workerId, name] = path.slice(this.batches.length + 1).split('/');
    return name === undefined ? undefined : workerId;
  }

  /** Parses a path below one of `JOURNAL_FOLDERS`. Returns undefined for buckets and unrelated paths. */
  locateJournal(path: string): JournalPath | undefined {
    const kind = JOURNAL_FOLDERS.find((folder) => path.startsWith(this[folder]));
    if (kind === undefined) return undefined;
    const [rest, bucket, name, child] = path.slice(this[kind].length).split('/');
    const taskId = name as TaskId | undefined;
    return rest === '' && taskId !== undefined && bucket === bucketOf(taskId) ? { kind, taskId, child } : undefined;
  }

  /** Parses a path. Returns undefined for folders and unrelated paths. */
  locate(path: string): PathKind | undefined {
    const start = this.root.length + 1;
    const afterFolder = path.indexOf('/', start);
    if (afterFolder < 0 || !path.startsWith(this.root) || path.charCodeAt(start - 1) !== 47) return undefined;
    const folder = path.slice(start, afterFolder);
    const afterGroup = path.indexOf('/', afterFolder + 1);
    const group = afterGroup < 0 ? path.slice(afterFolder + 1) : path.slice(afterFolder + 1, afterGroup);
    const leaf = afterGroup < 0 ? undefined : path.slice(afterGroup + 1);
    return leaf === undefined ? parseWorkerPath(folder, group) : parseTaskPath(folder, group, leaf as TaskId);
  }
}

function inBuckets(folder: string): (taskId: TaskId) => string {
  return (taskId) => `${folder}/${bucketOf(taskId)}/${taskId}`;
}

function inFolder(folder: string): (name: string) => string {
  return (name) => `${folder}/${name}`;
}

function parseWorkerPath(folder: string, workerId: string): PathKind | undefined {
  if (folder === 'workers') return { kind: 'worker', workerId };
  return folder === 'assignments' || folder === 'progress' ? { kind: folder, workerId } : undefined;
}

function parseTaskPath(folder: string, group: string, taskId: TaskId): PathKind | undefined {
  if (folder === 'assignments') return { kind: 'assignment', workerId: group, taskId };
  const kind = KIND_BY_FOLDER.get(folder);
  return kind !== undefined && group === bucketOf(taskId) ? { kind, taskId } : undefined;
}
