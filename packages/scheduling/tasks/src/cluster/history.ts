import { PROTOCOL, tryParseJson } from '@reeve/base';
import * as z from 'zod';
import { isNamespaceName } from '../names/namespace-name.ts';
import { RootedPaths } from '../records/rooted-paths.ts';
import { isTaskId, type TaskId } from '../records/task-id.ts';

/** The znodes of task history. Each namespace has its own, so that its roles apply. */
export class HistoryLayout extends RootedPaths {
  readonly folder = `${this.root}/history`;
  /** Holds an ephemeral `HistoryServerRecord` per history process. */
  readonly servers = `${this.folder}/servers`;
  /** Exists once two history processes have run together. */
  readonly standby = `${this.folder}/standby`;
  /** The bearer token for queries about this namespace, as text. */
  readonly token = `${this.folder}/token`;
  /** The second token that queries of the audit log need. Producers and workers cannot read it. */
  readonly auditToken = `${this.folder}/audit-token`;
  /** A `HistoryCursor`. While it exists, the primary retains tasks that are not archived. */
  readonly cursor = `${this.folder}/cursor`;
  /** Bounds the times of the task ids that retention has deleted. The primary writes it. */
  readonly horizon = `${this.folder}/horizon`;
  /** The latest `HistoryGap` records. */
  readonly gaps = `${this.folder}/gaps`;
  /** Holds sequential `HistoryErasure` requests. The archiver deletes each one after erasing its rows. */
  readonly erasures = `${this.folder}/erasures`;
  /** Holds the latest completed erasures, for a database that loses them. It outlives `folder`. */
  readonly erased = `${this.root}/history-erased`;
  /** The election of the archiver. Used only at the cluster root. */
  readonly archivers = `${this.folder}/archivers`;
}

/** The registration of a history process. */
export interface HistoryServerRecord {
  /** The address of its query API: `http://host:port` or `https://host:port`. */
  readonly address: string;
  readonly host: string;
  readonly pid: number;
  readonly startedAt: number;
  readonly database: 'sqlite' | 'postgres';
  /** Equal for processes that share a database. */
  readonly databaseId?: string | undefined;
  /** Where it keeps blobs: `files`, `postgres` or `s3`. */
  readonly blobs?: string | undefined;
  readonly blobProblem?: BlobStoreProblem | undefined;
  /** The number of history processes that its configuration calls for. */
  readonly expectedProcesses?: number | undefined;
  /** The certificate that it serves. */
  readonly certificate?:
    | { readonly source: string; readonly subject: string; readonly expiresAt: number; readonly warnAt: number }
    | undefined;
}

/**
 * Why a history process cannot serve blobs. `wrong`: its store is not the one of the cluster. `corrupt`: only some blobs
 * are affected. `unreplicated`: it has just refused an upload to its own disk.
 */
export interface BlobStoreProblem {
  readonly kind: 'wrong' | 'failing' | 'corrupt' | 'unreplicated';
  readonly message: string;
}

/** The store that holds the blobs of a cluster. */
export interface BlobStoreIdentity {
  readonly databaseId: string;
  /** For messages. */
  readonly description: string;
}

/** The live and archived tasks whose blobs the store lacks. */
export interface LostBlobs {
  readonly tasks: number;
  /** The oldest of them. */
  readonly taskIds: readonly string[];
}

/** A namespace's part of the blob store. */
export interface BlobStoreRecord {
  /** Random, and the start of each blob id. A backup or migration keeps it, and another cluster has another. */
  readonly tree: string;
  /** Random, and written once the namespace has roles. History serves the archive only to a tree that has it. */
  readonly guard?: string | undefined;
  /** The size of the blobs of the tasks in the tree, which counts towards the namespace's quota. */
  readonly bytes: number;
  /** Only at the cluster root, from the first upload on. */
  readonly store?: BlobStoreIdentity | undefined;
  /** Set while there is no `store`, once a search of all tasks has found no blob. */
  readonly isUnused?: true | undefined;
  readonly lost?: LostBlobs | undefined;
  /** An operator's request to give up the lost blobs, and with `store` the identity too. History removes it. */
  readonly accepted?: 'blobs' | 'store' | undefined;
}

/** The archiver's progress in one namespace. */
export interface HistoryCursor {
  /** Every status that was created at or before this zxid is archived. */
  readonly zxid: number;
  /** The czxid of the cursor's own znode. It differs in a copy of the tree, where `zxid` has no meaning. */
  readonly origin: number;
  /** Why the archiver cannot write, such as a database outage or a full disk. */
  readonly problem?: string | undefined;
  /** Grows by at least the number of runs that the cursor passes. */
  readonly runs?: number | undefined;
  /** Present while runs that the database lost are archived again: the former cursor, their number, and its time. */
  readonly lost?: { readonly zxid: number; readonly runs: number; readonly at: number } | undefined;
}

/** Finished runs that may be missing from history. Times are milliseconds since the epoch. */
export interface HistoryGap {
  /**
   * `retention`: the primary deleted them before they were archived. `retried`: a manual retry replaced them first.
   * `unreadable`: the archiver cannot decode their records.
   */
  readonly reason: 'retention' | 'retried' | 'unreadable';
  /**
   * Refines `reason`.
   * `database_restored`: the database lost them. `coordinators_restored`: a restore discarded them, so `count` is
   * unknown and 0. `interrupted`: the tree had no cursor to hold back retention, so `count` is 0 too.
   * `rejected`: the database refuses their values.
   */
  readonly cause?: 'database_restored' | 'coordinators_restored' | 'interrupted' | 'rejected' | undefined;
  /** The runs finished between `from` and `to`, inclusive. */
  readonly from: number;
  readonly to: number;
  /** The maximum number of missing runs. */
  readonly count: number;
  /** When the gap last grew. */
  readonly at: number;
}

/** A request to erase rows: all runs of some tasks, or a whole namespace. Only the cluster root accepts the latter. */
export type HistoryErasure = TaskErasure | { readonly namespace: string };

export interface TaskErasure {
  readonly taskIds: readonly TaskId[];
  /** Spares the tasks with a run that finished later. They are not the ones that a bulk deletion has selected. */
  readonly finishedUntil?: number | undefined;
}

/** Maximum number of gaps per namespace. Older gaps are merged. */
const GAPS_MAX = 20;
/** A gap that grows again within this time stays one gap. */
const GAP_JOIN_MS = 10 * 60_000;

/** Adds a gap to a list, oldest first. The result covers every run that the list or the gap covered. */
export function addGap(gaps: readonly HistoryGap[], gap: HistoryGap): readonly HistoryGap[] {
  const open = gaps.findLast(
    ({ reason, cause, at }) => reason === gap.reason && cause === gap.cause && gap.at - at <= GAP_JOIN_MS,
  );
  const all = [...gaps.filter((one) => one !== open), open === undefined ? gap : joinGaps(open, gap)];
  const [first, second, ...rest] = all;
  return all.length > GAPS_MAX && first && second ? [joinGaps(first, second), ...rest] : all;
}

function joinGaps(a: HistoryGap, b: HistoryGap): HistoryGap {
  const [from, to] = [Math.min(a.from, b.from), Math.max(a.to, b.to)];
  return { ...b, from, to, count: a.count + b.count, at: Math.max(a.at, b.at) };
}

/** The history records, by name. */
export interface HistoryRecords {
  readonly server: HistoryServerRecord;
  readonly cursor: HistoryCursor;
  readonly blobs: BlobStoreRecord;
  readonly gaps: { readonly gaps: readonly HistoryGap[] };
  readonly horizon: { readonly idTime: number };
  readonly erasure: HistoryErasure;
  /** The `restored` znode, which the primary writes. */
  readonly restore: { readonly zxid: number; readonly at: number };
}

function buildSchemas(): { readonly [Name in keyof HistoryRecords]: z.ZodType<HistoryRecords[Name]> } {
  const [text, number] = [z.string(), z.number()];
  const database = z.enum(['sqlite', 'postgres']);
  const gap = z.object({
    reason: z.enum(['retention', 'retried', 'unreadable']),
    cause: z
      .enum(['database_restored', 'coordinators_restored', 'interrupted', 'rejected'])
      .optional()
      .catch(undefined),
    from: number,
    to: number,
    count: number,
    at: number,
  });
  const taskIds = z.array(z.custom<TaskId>((value) => typeof value === 'string' && isTaskId(value)));
  return {
    server: z.object({
      address: text,
      host: text,
      pid: number,
      startedAt: number,
      database,
      databaseId: text.optional(),
      blobs: text.optional(),
      expectedProcesses: number.optional(),
      certificate: z.object({ source: text, subject: text, expiresAt: number, warnAt: number }).optional(),
      blobProblem: z
        .object({ kind: z.enum(['wrong', 'failing', 'corrupt', 'unreplicated']).catch('failing'), message: text })
        .optional(),
    }),
    cursor: z.object({
      zxid: number,
      origin: number,
      problem: text.optional(),
      runs: number.optional(),
      lost: z.object({ zxid: number, runs: number, at: number }).optional(),
    }),
    blobs: z.object({
      tree: text.regex(/^[0-9a-f]{12}$/),
      guard: text.optional(),
      bytes: number,
      store: z.object({ databaseId: text, description: text }).optional(),
      isUnused: z.literal(true).optional(),
      lost: z.object({ tasks: number, taskIds: z.array(text) }).optional(),
      accepted: z.enum(['blobs', 'store']).optional().catch(undefined),
    }),
    restore: z.object({ zxid: number, at: number }),
    horizon: z.object({ idTime: number }),
    gaps: z.object({ gaps: z.array(gap) }),
    erasure: z.union([
      z.object({ taskIds, finishedUntil: number.optional() }),
      z.object({ namespace: text.refine(isNamespaceName) }),
    ]),
  };
}

let schemas: ReturnType<typeof buildSchemas> | undefined;

export function encodeHistoryRecord(record: HistoryRecords[keyof HistoryRecords]): Buffer {
  return Buffer.from(JSON.stringify({ v: 'address' in record ? PROTOCOL : 1, ...record }));
}

/** Returns undefined for an empty or invalid record, and for a process with another protocol number. */
export function decodeHistoryRecord<Name extends keyof HistoryRecords>(
  name: Name,
  data: Buffer | null,
): HistoryRecords[Name] | undefined {
  schemas ??= buildSchemas();
  const raw = tryParseJson(data);
  return name === 'server' && Object(raw).v !== PROTOCOL ? undefined : schemas[name].safeParse(raw).data;
}
