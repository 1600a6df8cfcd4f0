import type { Phase } from './phases.ts';
import type { IndexedState } from './task-row.ts';

/** Matches every name in `awaitingSignal`. It is not a valid signal name. */
export const ANY_SIGNAL = '*';

/** Selects tasks. Values within a field are ORed, and fields are ANDed. */
export interface IndexFilter {
  readonly state?: readonly IndexedState[] | undefined;
  /** Waiting, and in one of these phases at the time `at`. */
  readonly phase?: { readonly among: readonly Phase[]; readonly at: number } | undefined;
  readonly queue?: readonly string[] | undefined;
  readonly handler?: readonly string[] | undefined;
  readonly command?: readonly string[] | undefined;
  readonly schedule?: readonly string[] | undefined;
  /** Submitted by one of these tasks. */
  readonly parent?: readonly string[] | undefined;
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
  /** Each named tag must have one of its listed values. */
  readonly tag?: Readonly<Record<string, readonly string[]>> | undefined;
  /** Case-insensitive search in the first `PAYLOAD_TEXT_MAX` characters of the payload or command. */
  readonly text?: readonly string[] | undefined;
  readonly repeat?: 'repeatable' | 'once' | undefined;
  /** Submitted at or after this time, in milliseconds since the epoch. */
  readonly since?: number | undefined;
  /** Submitted before this time. */
  readonly until?: number | undefined;
  /** Finished at or after this time. */
  readonly finishedSince?: number | undefined;
  /** Finished at or before this time. */
  readonly finishedUntil?: number | undefined;
}
