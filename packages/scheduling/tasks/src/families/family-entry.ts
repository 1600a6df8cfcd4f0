/* The entries of a family record. A page `links/<bucket>/<parent>/<page>` holds a list of them, and never changes. */

import { tryParseJson } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import * as z from 'zod';
import type { NewTask, TaskError } from '../records/task.ts';
import { isTaskId, type TaskId } from '../records/task-id.ts';

/** Says which task a key stands for in a run of the parent. */
export interface ChildLink {
  readonly kind: 'child';
  /** The `childKey` of a durable handler's child, or the key of a step or item. */
  readonly key: string;
  readonly taskId: TaskId;
  /** The run of the parent that the task's outcome belongs to. */
  readonly run: number;
  /** The run that submitted or joined the task. Default: `run`. */
  readonly submittedIn?: number;
  /** The task's own run. Default: 0. */
  readonly taskRun?: number;
  /** The task belongs to another submitter or step. */
  readonly joined?: true;
  /** The joined task has succeeded, so its step must not run again if that task is deleted. */
  readonly succeeded?: true;
  /** The migration has found the child, but neither its key nor its place. Any other link to it replaces this one. */
  readonly inferred?: true;
}

/** How a step has ended in a run. Every run records the steps that it keeps, too. */
export interface StepEnd {
  readonly kind: 'end';
  readonly step: string;
  readonly run: number;
  /** `succeeded`, `failed`, or the reason why it was skipped. */
  readonly state: string;
  readonly message?: string;
  /** The workflow has continued past the failure. */
  readonly isAllowed?: true;
  /** The step has failed because it was stopped or its task was cancelled. */
  readonly isCancelled?: true;
  /** Only the migration reads it. The earliest run whose tasks the steps after this one may reuse. */
  readonly executedIn?: number;
}

/** The list of an `each` step. Its tasks know only their position in it. */
export interface StepList {
  readonly kind: 'list';
  readonly step: string;
  readonly run: number;
  /** Absent once all items are undone, so that a later run may have another list. */
  readonly digest?: string;
}

/** A failure that no task of the workflow shows, such as a refused submit, or a joined task that its owner may retry. */
export interface StepFailure {
  readonly kind: 'failure';
  readonly step: string;
  readonly run: number;
  readonly key: string;
  readonly taskId?: TaskId;
  readonly message: string;
  readonly started: boolean;
  readonly isStopped?: boolean;
  readonly diagnostics?: object;
}

/** Only the migration reads it. Later steps have built on the failures of the step or of its items. */
export interface StepTolerance {
  readonly kind: 'tolerated';
  readonly step: string;
  readonly run: number;
}

/** The retry that began this run has left the failures of the step or its items as they are. */
export interface KeptFailures {
  readonly kind: 'kept';
  readonly step: string;
  readonly run: number;
}

/** The step, or the item with this key, starts over in this run. */
export interface StepReset {
  readonly kind: 'reset';
  readonly step: string;
  readonly run: number;
}

/** Says which of the workflow's kept signals the nested workflow of a step or item may take in this run. */
export interface SignalScope {
  readonly kind: 'signals';
  /** The key of the step or item. */
  readonly step: string;
  readonly run: number;
  /** The earliest run in which they were sent. Default: any. */
  readonly sinceRun?: number;
}

/** A sleep or signal step that has passed in the journal of another task. */
export interface ForeignWait {
  readonly kind: 'wait';
  readonly step: string;
  readonly run: number;
  readonly taskId: TaskId;
  readonly name: string;
}

/** Only clean-up steps may still start in this run. */
export interface RunHalt {
  readonly kind: 'halt';
  readonly run: number;
  /** Set by a cancellation or a timeout. */
  readonly cause?: TaskError;
}

/** A durable task is retried from a step. The children that it submits again derive their ids from `run`. */
export interface ChildRewind {
  readonly kind: 'rewind';
  readonly run: number;
  /** The first child that is discarded. So are all that were linked after it. */
  readonly taskId: TaskId;
}

/** The retry of a durable task has left a child to its worker, which resumes it when the handler submits it again. */
export interface DueChild {
  readonly kind: 'due';
  /** The run of the parent that is to retry it, plus the parent's restarts. */
  readonly run: number;
  readonly taskId: TaskId;
  /** The czxid of its status, which identifies the run that has failed. */
  readonly finishedZxid: number;
}

export type StepEntry =
  StepEnd | StepList | StepFailure | StepTolerance | KeptFailures | StepReset | SignalScope | ForeignWait;
export type FamilyEntry = ChildLink | StepEntry | RunHalt | ChildRewind | DueChild;

const run = z.int();
const step = z.string();
const taskId = z.string().refine(isTaskId);

const owner = z.object({ submittedAt: z.number() });

/** Checks the fields that readers rely on. */
const entry = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('child'), run, key: z.string(), taskId }),
  z.object({ kind: z.literal('end'), run, step, state: z.string() }),
  z.object({ kind: z.literal('list'), run, step }),
  z.object({ kind: z.literal('failure'), run, step, key: z.string(), message: z.string() }),
  z.object({ kind: z.literal(['tolerated', 'kept', 'reset', 'signals']), run, step }),
  z.object({ kind: z.literal('wait'), run, step, taskId, name: z.string() }),
  z.object({ kind: z.literal('halt'), run }),
  z.object({ kind: z.literal('rewind'), run, taskId }),
  z.object({ kind: z.literal('due'), run, taskId, finishedZxid: z.number() }),
]);

/** Skips the kinds of entries that only another release knows. */
export function decodePage(data: Uint8Array | null): readonly FamilyEntry[] {
  const raw = tryParseJson(data);
  return Array.isArray(raw) ? raw.filter((one) => entry.safeParse(one).success) : [];
}

/** The data of a record's folder. */
export interface RecordOwner {
  /** Tells its task apart from a deleted one with the same id. */
  readonly submittedAt: number;
}

export function encodeRecordOwner({ submittedAt }: RecordOwner): Buffer {
  return Buffer.from(JSON.stringify({ submittedAt }));
}

/** Returns undefined for a record whose creation was interrupted. */
export function decodeRecordOwner(data: Uint8Array | null): RecordOwner | undefined {
  return owner.safeParse(tryParseJson(data)).data;
}

/** A page to add to a record. */
export interface RecordPage {
  readonly folder: string;
  readonly name: string;
  readonly entries: readonly FamilyEntry[];
  /** The znode of the parent's assignment. The submit that carries the page fails with `no_node` if it is gone. */
  readonly fence?: string;
}

/** A task to submit. The child of a workflow or durable task comes with the page that links it. */
export interface LinkedTask extends NewTask {
  readonly page?: RecordPage | undefined;
}

export function toPagePart({ folder, name, entries }: RecordPage): TransactionPart {
  return { op: 'create', path: `${folder}/${name}`, data: Buffer.from(JSON.stringify(entries)) };
}
