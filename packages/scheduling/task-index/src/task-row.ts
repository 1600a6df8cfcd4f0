import type { Tags, TaskId, TaskSpec } from '@reeve/tasks';

/** Task states, indexed by number. 0 marks a deleted row. */
export const STATES = ['gone', 'waiting', 'running', 'succeeded', 'failed', 'cancelled', 'lost', 'expired'] as const;
/** The state of an existing task. */
export type IndexedState = Exclude<(typeof STATES)[number], 'gone'>;

/** Maps each state to its number. */
export const STATE_NUMBERS = Object.fromEntries(STATES.map((state, number) => [state, number])) as Readonly<
  Record<(typeof STATES)[number], number>
>;

/** The attributes that many tasks share: what runs, its queue, and its worker requirements. */
export interface TaskKind
  extends Pick<TaskSpec, 'queue' | 'repeat' | 'on' | 'memoryMb' | 'needs' | 'pinnedTo' | 'event'> {
  /** Absent for a command. */
  readonly handler?: string;
  /** The command's program. */
  readonly command?: string;
  /** The schedule that submitted the task. */
  readonly schedule?: string;
  readonly attemptsMax: number;
  /** It has sensitive paths. Only an index that masks sets it. */
  readonly isMasked?: true;
}

/** The worker that ran an attempt. */
export interface WorkerPlace {
  readonly workerId: string;
  readonly host?: string;
  /** Its `release` label, as recorded when an attempt finished. */
  readonly release?: string;
}

/** The indexed data of one task. */
export interface IndexedTask {
  readonly taskId: TaskId;
  readonly state: IndexedState;
  /** The timestamp of its id or, for a child, of its spec. In milliseconds since the epoch. */
  readonly submittedAt: number;
  /** Absent until the spec has been read. */
  readonly kind?: TaskKind;
  readonly tags?: Tags;
  readonly childKey?: string;
  /** Its current or last worker. */
  readonly worker?: WorkerPlace;
  /** Number of attempts known to have started, without resumptions. */
  readonly attempts: number;
  /** The earliest start time of a waiting task. */
  readonly notBefore?: number;
  /** Present while it waits for a timer, a signal or its children. */
  readonly suspended?: true;
  /** The signals that it waits for. */
  readonly signals?: readonly string[];
  readonly startedAt?: number;
  readonly finishedAt?: number;
  /** Why the last attempt failed. */
  readonly cause?: { readonly id: string; readonly code: string; readonly message: string };
}
