import { type RetryRecord, SPEC_DEFAULTS, type TaskRequirements, type TaskSpec } from '@reeve/tasks';
import type { TaskView } from '../cluster/task-view.ts';
import type { PreloadedRecords, WaitingRecords } from '../standby/preloaded-records.ts';
import { ANY_COMMAND, trimRetry } from '../standby/spec-trimmer.ts';
import type { PendingTask, StoredSpec } from './pending-task.ts';

/** The fields of a spec that a pending task or its requirements hold. */
const HELD = ['work', 'queue', 'priority', 'notBefore', 'submittedAt', 'fairnessKey', 'explicit'] as const;
const REQUIRED = ['repeat', 'on', 'memoryMb', 'needs', 'shard'] as const;
/** The fields that scheduling ignores. */
const IGNORED = [
  'timeoutMs',
  'retry',
  'tags',
  'trace',
  'notify',
  'schedule',
  'by',
  'sensitive',
  'encryptionKeyId',
  'encryptionKeyCheck',
  'childKey',
] as const;
/** The fields that only readers and writers of the spec use. */
const BOOKKEEPING = [
  'isAbsolute',
  'moved',
  'retryOf',
  'handlerOnce',
  'defaultsWrite',
  'pinWrite',
  'inheritsRetain',
] as const;
/** Every other field is copied, so that a new one cannot be forgotten. */
const NOT_COPIED: ReadonlySet<string> = new Set<keyof TaskSpec>([...HELD, ...REQUIRED, ...IGNORED, ...BOOKKEEPING]);

/** What a pending task does not hold of its records. */
interface Copy extends Pick<StoredSpec, 'czxid' | 'ctime' | 'isDue'> {
  readonly fields: Partial<TaskSpec>;
  retry: RetryRecord | undefined;
}

/**
 * Keeps enough of the records that a primary has read for them to outlive its term (ADR 92). Most specs can be rebuilt from
 * their pending task, and take no memory here.
 */
export class KeptRecords {
  readonly #copies = new Map<PendingTask, Copy>();
  readonly #preloaded: PreloadedRecords;

  constructor(preloaded: PreloadedRecords) {
    this.#preloaded = preloaded;
  }

  /** Call when the task learns its spec. */
  learnSpec(task: PendingTask, { value: spec, czxid, ctime, isDue }: StoredSpec): void {
    let fields: Record<string, unknown> | undefined;
    for (const name in spec) {
      const value = NOT_COPIED.has(name) ? undefined : spec[name as keyof TaskSpec];
      if (value === undefined) continue;
      fields ??= { notBefore: spec.notBefore, submittedAt: spec.submittedAt };
      fields[name] = value;
    }
    if (fields !== undefined) this.#copies.set(task, { fields, czxid, ctime, isDue, retry: undefined });
  }

  /** Call before the task learns its retry record, which replaces the due time of its spec. */
  learnRetry(task: PendingTask, record: RetryRecord | undefined): void {
    const retry = record && trimRetry(record);
    const copy = this.#copies.get(task);
    if (copy !== undefined) copy.retry = retry;
    else this.#copies.set(task, { fields: { notBefore: task.notBefore }, czxid: 0, retry });
  }

  forget(task: PendingTask): void {
    if (this.#copies.size > 0) this.#copies.delete(task);
  }

  /** Returns the current records of a waiting task without a cancellation request, as far as they have been read. */
  find(view: TaskView): WaitingRecords | undefined {
    const task = view.pending;
    if (task?.requirements === undefined) return this.#preloaded.find(view);
    if (task.spec === 'outdated') return undefined;
    const copy = this.#copies.get(task);
    // A task that is no longer suspended may have been woken by a signal, which only a read would show.
    const mayHaveSignal = copy?.retry?.suspended?.signals !== undefined && task.stage !== 'suspended';
    const retry = view.retried && !task.retryUnread && !mayHaveSignal ? copy?.retry : undefined;
    return { spec: rebuildSpec(task, toSpecRequirements(task.requirements), copy), retry };
  }
}

function rebuildSpec(task: PendingTask, requirements: TaskRequirements, copy: Copy | undefined): StoredSpec {
  const { queue, handler, repeat } = requirements;
  const fairnessKey = task.tenant?.key;
  const value: TaskSpec = {
    work: handler === undefined ? ANY_COMMAND : { kind: 'handler', handler, payload: null },
    queue,
    repeat,
    priority: task.priority,
    notBefore: task.notBefore,
    submittedAt: task.submittedAt,
    timeoutMs: SPEC_DEFAULTS.timeoutMs,
    retry: SPEC_DEFAULTS.retry,
    ...(fairnessKey !== undefined && { fairnessKey }),
    ...(task.isOnceOff && { explicit: ['repeat'] }),
    ...copy?.fields,
  };
  const { czxid = 0, ctime, isDue } = copy ?? {};
  return { value, czxid, ctime, isDue, requirements, bytes: task.largeBytes };
}

/** Drops the requirements that follow from other znodes than the spec. */
function toSpecRequirements(requirements: TaskRequirements): TaskRequirements {
  if (!requirements.hasJournal) return requirements;
  const { hasJournal: _hasJournal, ...ofSpec } = requirements;
  return ofSpec;
}
