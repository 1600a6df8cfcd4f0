import type { Declarations, JournalEntry, JournalRecord, Outcome, TaskId, TaskSpec, TaskStatus } from '@reeve/tasks';
import type { AuditEnds, AuditListing, AuditQuery } from '@reeve/tasks/audit';
import type { IndexFilter } from './search/index-filter.ts';
import type { Aggregate } from './statistics/aggregate.ts';

/** A step of an archived run, without its value. */
export type ArchivedStep = Pick<
  JournalEntry,
  'name' | 'kind' | 'state' | 'startedAt' | 'finishedAt' | 'failures' | 'release' | 'signals'
> & {
  /** The signal that has ended a wait. */
  readonly signal?: { readonly name: string };
  /** The start of its error message. */
  readonly message?: string;
};

/** The tries of a step of an archived run, with their errors and output. */
export type ArchivedTries = Pick<JournalEntry, 'name' | 'failedTries' | 'lastTry'>;

/** The full log of an attempt. `truncated`: only the end is kept. `unavailable`: no worker had it. */
export interface ArchivedLog {
  readonly attempt: number;
  readonly state: 'complete' | 'truncated' | 'unavailable';
  /** The size that the attempt wrote. */
  readonly bytes: number;
}

/** A finished run of a task. */
export interface ArchivedRun {
  readonly taskId: TaskId;
  /** 0 for the first run. Each manual retry adds 1. */
  readonly run: number;
  readonly spec: TaskSpec;
  readonly status: TaskStatus;
  /** Present for a task with a journal, in the order in which the steps started. */
  readonly steps?: readonly ArchivedStep[];
  /** Apart from `steps`, because it requires the "payloads" right. */
  readonly stepTries?: readonly ArchivedTries[];
}

/** A run with the journal of its durable handler, unless that was too large. It has the results of the steps. */
export interface ReplayableRun extends ArchivedRun {
  readonly journal?: { readonly record: JournalRecord; readonly entries: readonly JournalEntry[] };
}

/** A run with everything that history has about it. */
export interface ExportedRun extends ReplayableRun {
  readonly logs: readonly (ArchivedLog & { readonly text: string })[];
}

/** Selects tasks by their latest archived run. Values within a field are ORed, and fields are ANDed. */
export interface HistoryFilter
  extends Omit<IndexFilter, 'state' | 'phase' | 'key' | 'awaitingSignal' | 'pinnedTo' | 'isPinned'> {
  readonly state?: readonly Outcome[] | undefined;
  readonly errorCode?: readonly string[] | undefined;
}

/**
 * The query API of `reeve history`. Each call is `POST /v1/namespaces/<namespace>/<call>` with a JSON body and the
 * header `authorization: Bearer <the namespace's token>`. Times are milliseconds since the epoch.
 */
export interface HistoryCalls {
  /** The latest run of up to 100 tasks. Unknown ids are left out. */
  readonly get: {
    readonly request: { readonly taskIds: readonly TaskId[] };
    readonly response: { readonly runs: readonly ArchivedRun[] };
  };
  /** The latest run of a task, if it has one. */
  readonly journal: {
    readonly request: { readonly taskId: TaskId };
    readonly response: { readonly runs: readonly ReplayableRun[] };
  };
  /** The latest 20 runs of a task, newest first, each with the list of its full logs. */
  readonly runs: {
    readonly request: { readonly taskId: TaskId };
    readonly response: { readonly runs: readonly (ArchivedRun & { readonly logs: readonly ArchivedLog[] })[] };
  };
  /**
   * The latest run of each matching task, by descending id. A page can be shorter than `limit` (1 to 1000), or empty,
   * and still have `next`, because its size and its time are bounded. No match lies between its last task and `next`.
   */
  readonly list: {
    readonly request: {
      readonly filter?: HistoryFilter;
      readonly limit: number;
      readonly before?: TaskId | undefined;
      /** If present, `text`, `search` and `cause` do not match what these paths, or those of a spec, mask. */
      readonly sensitive?: Declarations | undefined;
    };
    readonly response: { readonly runs: readonly ArchivedRun[]; readonly next?: TaskId };
  };
  /** The full log of an attempt. `log` is absent if the tail in the status is all that the attempt wrote. */
  readonly log: {
    readonly request: { readonly taskId: TaskId; readonly run: number; readonly attempt: number };
    readonly response: { readonly log?: ArchivedLog & { readonly text: string } };
  };
  /**
   * Aggregates of the minutes with `from <= at < to`, merged to intervals that start at multiples of `stepMs`. Without
   * `by`, `queue` is the empty string and `handler` is absent.
   */
  readonly statistics: {
    readonly request: {
      readonly from: number;
      readonly to: number;
      readonly stepMs: number;
      readonly by?: 'queue' | 'handler' | undefined;
      readonly queue?: readonly string[] | undefined;
      readonly handler?: readonly string[] | undefined;
    };
    /** `since` is the first minute of history, absent while it is empty. */
    readonly response: { readonly aggregates: readonly Aggregate[]; readonly since?: number };
  };
  /** Every run, by ascending id and run, for a backup. A page can be empty and still have `next`. */
  readonly export: {
    readonly request: { readonly after?: Pick<ArchivedRun, 'taskId' | 'run'> | undefined };
    readonly response: { readonly runs: readonly ExportedRun[]; readonly next?: Pick<ArchivedRun, 'taskId' | 'run'> };
  };
  /** A listing of the audit log for each query. `token` is the namespace's audit token. */
  readonly audit: {
    readonly request: { readonly token: string; readonly queries: readonly AuditQuery[] };
    /** Entries before `retainedSince` have expired. */
    readonly response: {
      readonly listings: readonly AuditListing[];
      readonly endsAt: AuditEnds;
      readonly retainedSince: number;
    };
  };
  readonly status: { readonly request: Record<string, never>; readonly response: HistoryStatus };
}

/** The state of a history process and of one namespace in its database. */
export interface HistoryStatus {
  readonly role: 'archiver' | 'standby';
  /** Archived runs of the namespace. */
  readonly runs: number;
  /** The blobs of the namespace, including those that wait for their deletion. */
  readonly blobs?: { readonly count: number; readonly bytes: number };
  /** The size of the whole database, and of the blobs of its runs. */
  readonly bytes: number;
  readonly oldestFinishedAt?: number;
  readonly retainMs: number;
  readonly retainBytes: number;
  /** When new limits that delete most of the archive take effect. Until then, the previous ones apply. */
  readonly retentionHeldUntil?: number;
  /** Finished runs that wait to be archived, and how long the oldest has waited. Only the archiver reports it. */
  readonly lag?: { readonly runs: number; readonly ms: number };
}

/** The body of a response with the status 400, 401, 404 or 503. */
export interface HistoryFailure {
  readonly code: 'invalid_request' | 'unauthorized' | 'not_found' | 'database_unavailable';
  readonly message: string;
  /** The query was refused only because too many others are running. */
  readonly busy?: true;
}
