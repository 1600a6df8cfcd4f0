import type { Phase } from '../phases.ts';
import type { IndexedState } from '../task-row.ts';

/** Matches every name in `awaitingSignal`. It is not a valid signal name. */
export const ANY_SIGNAL = '*';

/** Selects tasks. Values within a field are ORed, and fields are ANDed. */
export interface IndexFilter {
  readonly state?: readonly IndexedState[] | undefined;
  /** Waiting, and in one of these phases at the time `at`. */
  readonly phase?: { readonly among: readonly Phase[]; readonly at: number } | undefined;
  readonly queue?: readonly string[] | undefined;
  readonly exceptQueue?: string | undefined;
  readonly handler?: readonly string[] | undefined;
  readonly command?: readonly string[] | undefined;
  readonly schedule?: readonly string[] | undefined;
  /** Submitted by one of these tasks. */
  readonly parent?: readonly string[] | undefined;
  /** Without a parent. */
  readonly rootsOnly?: true | undefined;
  /** A retry of one of these tasks. */
  readonly retryOf?: readonly string[] | undefined;
  readonly cause?: readonly string[] | undefined;
  /** Unfinished, with one of these concurrency keys. */
  readonly key?: readonly string[] | undefined;
  readonly fairnessKey?: readonly string[] | undefined;
  /** Suspended until a signal with one of these names arrives. See `ANY_SIGNAL`. */
  readonly awaitingSignal?: readonly string[] | undefined;
  readonly worker?: readonly string[] | undefined;
  readonly host?: readonly string[] | undefined;
  /** Last ran on a worker with one of these releases. */
  readonly release?: readonly string[] | undefined;
  /** Pinned to one of these releases. An archived task has no pin, because its retry is a new task. */
  readonly pinnedTo?: readonly string[] | undefined;
  readonly isPinned?: true | undefined;
  /** Each named tag must have one of its listed values. */
  readonly tag?: Readonly<Record<string, readonly string[]>> | undefined;
  /** Case-insensitive search in the first `PAYLOAD_TEXT_MAX` characters of the payload or command. */
  readonly text?: readonly string[] | undefined;
  /** Words that must each occur in the task's id, names, tags, keys, awaited signals or payload. See `word-search.ts`. */
  readonly search?: string | undefined;
  /** Limits the payloads that `search` reads to those of these queues. */
  readonly payloadQueues?: readonly string[] | undefined;
  readonly repeat?: 'repeatable' | 'once' | undefined;
  /** Submitted at or after this time, in milliseconds since the epoch. See `IndexedTask.submittedAt`. */
  readonly since?: number | undefined;
  /** Submitted before this time. */
  readonly until?: number | undefined;
  /** Finished at or after this time. */
  readonly finishedSince?: number | undefined;
  /** Finished at or before this time. */
  readonly finishedUntil?: number | undefined;
}

/** The fields that a user can set. A bulk change derives the others. */
export type FilterField = Exclude<keyof IndexFilter, 'repeat' | 'exceptQueue' | 'isPinned' | 'payloadQueues'>;

/** The fields that hold a time. */
export const TIME_FIELDS = ['since', 'until', 'finishedSince', 'finishedUntil'] as const;

/** As milliseconds, these are in January 1970 and in 1973. As seconds, they are in 2001 and in the year 5138. */
const EPOCH_SECONDS = { min: 1e9, max: 1e11 } as const;

/**
 * Whether a number was probably meant as an age or as epoch seconds. As the start of a period, it would make a bulk change
 * select every task.
 */
export function isMistakenTimestamp(field: (typeof TIME_FIELDS)[number], ms: number): boolean {
  const isStart = field === 'since' || field === 'finishedSince';
  return ms < EPOCH_SECONDS.max && (isStart ? ms !== 0 : ms >= EPOCH_SECONDS.min);
}
