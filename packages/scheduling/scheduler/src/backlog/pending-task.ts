import {
  type Assignment,
  addOrderedKeys,
  type Bundle,
  type DeadlineTimes,
  findHalf,
  findKeepableKeys,
  findNextCost,
  hasDeadline,
  isDebounced,
  isTurnedOff,
  NOT_STARTED,
  type RetryRecord,
  SMALL_TASK_BYTES_MAX,
  type TaskId,
  type TaskRequirements,
  type TaskSpec,
  taskIdTime,
  toDeadlineTimes,
  toNextAssignment,
  toTaskProgress,
} from '@reeve/tasks';
import type { Tenant } from '../fairness/pool.ts';
import type { QueueUsage } from '../fairness/queue-usage.ts';
import type { RunningBundle } from '../placement/running-bundle.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';
import { toCompactNumber } from './compact-number.ts';

/** A waiting task's stage on its way to a worker. */
export type Stage =
  /** Its spec or retry record has not been read yet. */
  | 'unread'
  | 'reading'
  /** It is not due yet. */
  | 'delayed'
  /** It waits for a wake condition, outside the backlog. */
  | 'suspended'
  | 'ready'
  /** One of its keys is at its concurrency limit or rate limit, or is held. */
  | 'parked'
  /** Another write of the primary about the task is in flight, the task that it follows is unfinished, or an ancestor may cancel it. */
  | 'locked'
  /** Planned, with the assignment write in flight. */
  | 'reserved'
  /** Not waiting: assigned, finished, cancelled or unreadable. */
  | 'away';

/** The line in which a task waits for a key, or from which it was released. */
interface Line {
  readonly gate: object;
  readonly key: string;
  readonly spansQueues: boolean;
  isBehindReleased(task: PendingTask): boolean;
}

const NO_KEYS: readonly string[] = [];

/** A task's position in commit order. */
interface Submission {
  readonly zxid: number;
  readonly position: number;
}

const UNORDERED: Submission = { zxid: 0, position: 0 };

/** A task's earlier attempts. */
interface AttemptHistory {
  readonly attempts: number;
  /** Undefined without a retry record. */
  readonly next: Assignment | undefined;
  readonly keptKeys: readonly string[];
  readonly isCleaningUp: boolean;
  /** Replaces the cost in its spec. */
  readonly cost: TaskSpec['cost'];
  readonly half: Bundle | undefined;
  /** Retry record writes seen so far, and that count at the start of the last finished read and of the current one. */
  readonly writes: number;
  readonly readAt: number;
  readonly readingAt: number;
}

/** Shared by all tasks without attempts. */
const UNTRIED: AttemptHistory = {
  attempts: 0,
  next: undefined,
  keptKeys: NO_KEYS,
  isCleaningUp: false,
  cost: undefined,
  half: undefined,
  writes: 0,
  readAt: 0,
  readingAt: 0,
};

export interface StoredSpec {
  readonly value: TaskSpec;
  readonly czxid: number;
  /** The zxid that last wrote it. Known only for a spec with a delay. */
  readonly mzxid?: number | undefined;
  /** When it was stored, on the coordinators' clock. Its throttle counts from then. */
  readonly ctime?: number | undefined;
  /** Whether `notBefore` only starts its deadlines. Waiting for it on a lagging clock would let later serial tasks pass. */
  readonly isDue?: boolean | undefined;
  /** Set if the payload was dropped, on which a workflow's requirements depend. */
  readonly requirements?: TaskRequirements;
  /** Its size with its payload. May be absent for a small task. */
  readonly bytes?: number | undefined;
}

/** The fields that most waiting tasks do not need. */
class Details {
  keys = NO_KEYS;
  keepOrder: TaskSpec['keepOrder'] = undefined;
  isOnceOff = false;
  cost: TaskSpec['cost'] = undefined;
  unstarted: string | undefined = undefined;
  line: Line | undefined = undefined;
  follows: TaskId | undefined = undefined;
  after: TaskId | 'none' | undefined = undefined;
  debounceHash: string | undefined = undefined;
  largeBytes = 0;
  headStartMs = 0;
  /** Kept for a retry, which returns out of order and so is compared with many other tasks. */
  time: number | undefined = undefined;
  setbacks = 0;
  blockedBy: string | undefined = undefined;
  submission = UNORDERED;
  history = UNTRIED;
  reservedFor: WorkerLoad | undefined = undefined;
  bundle: RunningBundle | undefined = undefined;
  leftBundleEarly = false;
  deadlines: DeadlineTimes | undefined = undefined;
  isOutdated = false;
  wasRead = false;
  isUnlimited = false;
  isRetryInherited = false;
  slotSince: number | undefined = undefined;
  slotUsage: QueueUsage | undefined = undefined;
  wokenAt = 0;
  isParent = false;
}

const NO_DETAILS: Readonly<Details> = new Details();

/**
 * The primary's copy of an unfinished task: only the fields that placement needs. There can be millions, and each field
 * costs 8 bytes in every one of them, so a field that only some tasks use belongs in `Details`.
 */
export class PendingTask {
  readonly taskId: TaskId;
  stage: Stage = 'away';
  /** Its worker requirements, shared by all tasks of a ready queue. Undefined until its spec is read. */
  requirements: TaskRequirements | undefined = undefined;
  /** The tasks that it shares its queue and fairness key with. Undefined until its spec is read. */
  tenant: Tenant | undefined = undefined;
  /** Its sequence number among the tasks submitted in this term; 0 for an inherited task. */
  arrivedAs = 0;
  priority = 0;
  /** Relative to `time`, which saves memory. */
  #dueAfterMs: number | undefined = undefined;
  /** Relative to `time` too, in whole seconds. */
  #submittedAfterS = 0;
  #details = NO_DETAILS;

  constructor(taskId: TaskId) {
    this.taskId = taskId;
  }

  /** The submission time from its id, which breaks ties between equal priorities. Storing it would take 24 bytes. */
  get time(): number {
    return this.#details.time ?? taskIdTime(this.taskId);
  }

  /** Returns the task's own details, for writing. It is static because a private method costs a field per instance. */
  static #edit(task: PendingTask): Details {
    if (task.#details === NO_DETAILS) task.#details = new Details();
    return task.#details;
  }

  learnSpec({ value: spec, czxid, isDue, bytes = 0 }: StoredSpec, requirements: TaskRequirements): void {
    this.requirements = requirements;
    this.priority = spec.priority;
    this.#submittedAfterS = Math.max(0, (spec.submittedAt - this.time) / 1_000) | 0;
    if (isDue !== true) this.notBefore = Math.max(this.notBefore, spec.notBefore);
    if (bytes > SMALL_TASK_BYTES_MAX) PendingTask.#edit(this).largeBytes = bytes;
    this.unstarted = spec.unique?.hash;
    if (spec.unique !== undefined) {
      const { follows, after, since = spec.submittedAt } = spec.unique;
      PendingTask.#edit(this).follows = follows;
      PendingTask.#edit(this).after = after;
      if (isDebounced(spec)) PendingTask.#edit(this).debounceHash = spec.unique.hash;
      PendingTask.#edit(this).headStartMs = Math.max(0, Math.round(spec.submittedAt - since));
    }
    if (hasDeadline(spec)) PendingTask.#edit(this).deadlines = toDeadlineTimes(spec);
    if (isTurnedOff(spec, 'repeat')) PendingTask.#edit(this).isOnceOff = true;
    if (spec.keys === undefined) return;
    const details = PendingTask.#edit(this);
    details.keys = spec.keys;
    details.keepOrder = spec.keepOrder;
    details.cost = spec.cost;
    details.submission = { zxid: czxid, position: spec.position ?? 0 };
  }

  /** Takes the place of an earlier copy of the same task, whose spec was rewritten. */
  replace(earlier: PendingTask): void {
    this.arrivedAs = earlier.arrivedAs;
    if (!earlier.isUnreadArrival) PendingTask.#edit(this).wasRead = true;
  }

  /** Whether it was submitted in this term and its spec has never been read. */
  get isUnreadArrival(): boolean {
    return this.arrivedAs > 0 && this.requirements === undefined && !this.#details.wasRead;
  }

  /** Marks a task that its submit has assigned. `GrantedTasks` counts it as submitted. */
  markGranted(): void {
    const details = PendingTask.#edit(this);
    details.wasRead = true;
    details.isUnlimited = true;
  }

  /** Whether it is known to count towards no limit and to need no resources, although its spec is unread. */
  get isUnlimited(): boolean {
    return this.#details.isUnlimited;
  }

  markLimitsUnknown(): void {
    PendingTask.#edit(this).isUnlimited = false;
  }

  /** Whether its unread records were written before this term. */
  get isInherited(): boolean {
    return (this.arrivedAs === 0 && this.requirements === undefined) || this.#details.isRetryInherited;
  }

  /** Marks the unread retry record of a preloaded task. */
  inheritRetry(): void {
    PendingTask.#edit(this).isRetryInherited = true;
  }

  /** To the second. Its id may be much older, for example that of a child or an outbox row. */
  get submittedAt(): number {
    return this.time + 1_000 * this.#submittedAfterS;
  }

  /** When it began to wait for a worker. */
  get readySince(): number {
    return Math.max(this.submittedAt, this.notBefore, this.#details.wokenAt);
  }

  /** When it misses a deadline if it keeps waiting; infinite without one. */
  get expiresAt(): number {
    const { startBy = Infinity, finishBy = Infinity } = this.#details.deadlines ?? {};
    return this.attempts === 0 ? Math.min(startBy, finishBy) : finishBy;
  }

  /** Records the end of a suspension: its timer, or `now` if something else has woken it. */
  markWoken(now: number): void {
    PendingTask.#edit(this).wokenAt = Math.min(this.notBefore, now);
  }

  /** When it is due, in milliseconds since the epoch; 0 without a delay. */
  get notBefore(): number {
    return this.#dueAfterMs === undefined ? 0 : this.time + this.#dueAfterMs;
  }

  set notBefore(time: number) {
    this.#dueAfterMs = time === 0 ? undefined : toCompactNumber(time - this.time);
  }

  /** Its concurrency keys. */
  get keys(): readonly string[] {
    return this.#details.keys;
  }

  /** The keys that it holds while it waits. Until its retry record is read, all that it may hold. */
  get keptKeys(): readonly string[] {
    const { keys, history } = this.#details;
    if (keys.length === 0 || !this.retryUnread) return history.keptKeys;
    return findKeepableKeys(keys, this.requirements?.isWorkflow ? 'workflow' : 'handler');
  }

  /** Whether it has received its cancellation, and waits as part of its clean-up. */
  get isCleaningUp(): boolean {
    return this.#details.history.isCleaningUp && !this.retryUnread;
  }

  /** Whether it was submitted with `once: false`, which its handler's default does not replace. */
  get isOnceOff(): boolean {
    return this.#details.isOnceOff;
  }

  /** What its next start takes from the rate limits of its keys. */
  get cost(): TaskSpec['cost'] {
    return this.#details.history.cost ?? this.#details.cost;
  }

  /** Known only for tasks with keys. */
  get submission(): Submission {
    return this.#details.submission;
  }

  /** The hash of its deduplication key, while that key still marks the task as never assigned. */
  get unstarted(): string | undefined {
    return this.#details.unstarted;
  }

  set unstarted(hash: string | undefined) {
    if (hash !== this.unstarted) PendingTask.#edit(this).unstarted = hash;
  }

  /** The cancelled task from which it took its deduplication key. */
  get follows(): TaskId | undefined {
    return this.#details.follows;
  }

  /** For a debounced task, the earlier task of its key that may be waiting without a retry record. Undefined if unknown. */
  get after(): TaskId | 'none' | undefined {
    return this.#details.after;
  }

  /** The hash of its deduplication key, if it is debounced. */
  get debounceHash(): string | undefined {
    return this.#details.debounceHash;
  }

  /** Its size with its payload; 0 for a small task. */
  get largeBytes(): number {
    return this.#details.largeBytes;
  }

  /** Its place in the start order: its submission time, or that of the first task that it replaced. */
  get queuedAt(): number {
    return this.time - this.#details.headStartMs;
  }

  /** How often a limit has blocked it since its last start. */
  get setbacks(): number {
    return this.#details.setbacks;
  }

  /** The limit of its last setback. */
  get blockedBy(): string | undefined {
    return this.#details.blockedBy;
  }

  addSetback(by: string): void {
    const details = PendingTask.#edit(this);
    details.setbacks += 1;
    details.blockedBy = by;
  }

  clearSetbacks(): void {
    const details = PendingTask.#edit(this);
    details.setbacks = 0;
    details.blockedBy = undefined;
  }

  /** The line in which it is parked, or from which it was released into its ready queue. */
  get line(): Line | undefined {
    return this.#details.line;
  }

  set line(line: Line | undefined) {
    PendingTask.#edit(this).line = line;
  }

  /** `outdated` if the spec was rewritten after it was read. */
  get spec(): 'current' | 'outdated' {
    return this.#details.isOutdated ? 'outdated' : 'current';
  }

  set spec(state: 'current' | 'outdated') {
    PendingTask.#edit(this).isOutdated = state === 'outdated';
  }

  /** The reserved worker, while the assignment write is in flight. */
  get reservedFor(): WorkerLoad | undefined {
    return this.#details.reservedFor;
  }

  set reservedFor(load: WorkerLoad | undefined) {
    const details = PendingTask.#edit(this);
    details.reservedFor = load;
    if (load !== undefined) details.leftBundleEarly = false;
  }

  /** Its bundle, while it is reserved or assigned. */
  get bundle(): RunningBundle | undefined {
    return this.#details.bundle;
  }

  set bundle(bundle: RunningBundle | undefined) {
    PendingTask.#edit(this).bundle = bundle;
  }

  /** Leaves its bundle, if it has one. Returns the new carrier, if there is one. */
  leaveBundle(): TaskId | undefined {
    const { bundle } = this.#details;
    if (bundle === undefined) return undefined;
    PendingTask.#edit(this).leftBundleEarly = bundle.hasPassengers;
    this.bundle = undefined;
    return bundle.remove(this.taskId);
  }

  /** Whether the end of its latest attempt frees a slot. In a bundle, only that of the last task does. */
  get freesSlot(): boolean {
    const { bundle, leftBundleEarly } = this.#details;
    return !(bundle?.hasPassengers ?? leftBundleEarly);
  }

  /** Whether another task of its bundle counts in its place. */
  get isPassenger(): boolean {
    const { bundle } = this.#details;
    return bundle !== undefined && bundle.carrier !== this.taskId;
  }

  /** The half of a split bundle with which it runs next. */
  get half(): Bundle | undefined {
    return this.#details.history.half;
  }

  /** Since when it counts towards the share of its tenant, if it does. Maintained by `FairShares`. */
  get slotSince(): number | undefined {
    return this.#details.slotSince;
  }

  set slotSince(time: number | undefined) {
    PendingTask.#edit(this).slotSince = time;
  }

  /** The usage of the ready queue from which it took that slot. Its requirements can change before it is freed. */
  get slotUsage(): QueueUsage | undefined {
    return this.#details.slotUsage;
  }

  set slotUsage(usage: QueueUsage | undefined) {
    PendingTask.#edit(this).slotUsage = usage;
  }

  /** Whether the spec of a child task was read. */
  get isParent(): boolean {
    return this.#details.isParent;
  }

  markParent(): void {
    PendingTask.#edit(this).isParent = true;
  }

  /** Releases the worker reservation, after the assignment was written or abandoned. */
  unreserve(): void {
    if (this.reservedFor === undefined) return;
    this.reservedFor.unreserve();
    this.reservedFor = undefined;
  }

  get attempts(): number {
    return this.#details.history.attempts;
  }

  /** Whether its retry record changed after it was last read. */
  get retryUnread(): boolean {
    const { writes, readAt } = this.#details.history;
    return writes !== readAt;
  }

  /** Whether it has no retry record. Only such tasks go into batches. */
  get isUntried(): boolean {
    return this.#details.history.writes === 0;
  }

  retryWritten(): void {
    const details = PendingTask.#edit(this);
    details.history = { ...details.history, writes: details.history.writes + 1 };
  }

  /** Marks the start of a read of its records. */
  beginReading(): void {
    this.stage = 'reading';
    const { history } = this.#details;
    const { writes, readingAt } = history;
    if (readingAt !== writes) PendingTask.#edit(this).history = { ...history, readingAt: writes };
  }

  /** Applies the retry record as of `beginReading`; undefined if it no longer exists. */
  learnRetry(record: RetryRecord | undefined): void {
    const details = PendingTask.#edit(this);
    details.isRetryInherited = false;
    const { keptKeys: recorded, lastEnd, isCleaningUp } = toTaskProgress(record);
    // Add the keys that `keepOrder` keeps, because the record lacks them if the worker was lost or is of an earlier
    // release.
    const keptKeys = lastEnd === undefined ? recorded : addOrderedKeys(recorded, details);
    const cost = findNextCost(details, record);
    details.history = {
      ...details.history,
      readAt: details.history.readingAt,
      keptKeys,
      isCleaningUp,
      cost,
      half: record && findHalf(record),
    };
    if (record === undefined) return;
    details.time = this.time;
    details.history = { ...details.history, attempts: record.attempts, next: toNextAssignment(record, 'repeatable') };
    this.unstarted = undefined;
    this.notBefore = Math.max(this.notBefore, record.notBefore);
  }

  /** The assignment for its next attempt. */
  get assignment(): Assignment {
    const repeat = this.requirements?.repeat ?? 'repeatable';
    const { next } = this.#details.history;
    return next === undefined ? toNextAssignment(NOT_STARTED, repeat) : { ...next, repeat };
  }
}

/**
 * The start order: higher priority first, then older. Within a millisecond, a task with more attempts goes first, so
 * that one reclaimed from a lost worker never waits behind the rest of its batch. Remaining ties are in arrival order.
 */
export function goesFirst(a: PendingTask, b: PendingTask): boolean {
  if (a.priority !== b.priority) return a.priority > b.priority;
  const laterByMs = a.queuedAt - b.queuedAt;
  if (laterByMs !== 0) return laterByMs < 0;
  return a.attempts === b.attempts ? a.arrivedAs < b.arrivedAs : a.attempts > b.attempts;
}

/** Whether `a` was submitted before `b`. */
export function isOlder(a: PendingTask, b: PendingTask): boolean {
  return a.time < b.time;
}
