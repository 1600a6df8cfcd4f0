/* What the process with the new code gets to know about tasks. Plain data, because it crosses a process boundary. */
import type { JournalEntry, JournalRecord, RetryRecord, TaskId, TaskSpec, TaskStatus } from '@reeve/tasks';
import type { RecordedCall } from './recorded-calls.ts';

/** An unfinished task. */
export interface CheckedTask {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  readonly attempts: Pick<RetryRecord, 'attempts' | 'workersLost' | 'deferrals'>;
  /** Absent if the task has not begun. */
  readonly journal?: CheckedJournal | undefined;
}

export interface CheckedJournal {
  readonly record: JournalRecord;
  readonly entries: readonly JournalEntry[];
  readonly calls: readonly RecordedCall[];
  /** Oldest first. */
  readonly links: readonly CheckedLink[];
  /** The run from which the id of a child without a link derives. */
  readonly childRun: number;
  /** Whether the handler has received a cancellation in this run. */
  readonly isCancelled: boolean;
  readonly lastAttemptEndedAt: number;
}

/** A child, or a task that a submit has joined. */
export interface CheckedLink {
  readonly key: string;
  readonly taskId: TaskId;
  /** The run from which its id derives. */
  readonly run: number;
  readonly isJoined: boolean;
  readonly submittedAt: number;
}

/** A task that a replay asks about. Its status has the result, also a large one. */
export type ChildState =
  | { readonly kind: 'found'; readonly spec: TaskSpec; readonly status?: TaskStatus | undefined }
  | { readonly kind: 'missing' }
  | { readonly kind: 'unreadable'; readonly reason: string };

/** Never rejects. */
export type ReadChild = (taskId: TaskId) => Promise<ChildState>;
