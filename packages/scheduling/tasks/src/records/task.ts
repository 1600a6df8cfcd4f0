/* The entry point for the stored records. It loads no schema, so runner processes can import it. */

import type { Fullness, NamespaceRecord, PrimaryRecord, WorkerRecord } from '../cluster/cluster-records.ts';
import type { UniqueRecord } from '../deduplication/unique-key.ts';
import type { Assignment, BatchRecord, CheckpointRecord, ProgressRecord, RetryRecord } from './attempt-records.ts';
import type { EventRecord } from './events.ts';
import type { JournalEntry, JournalRecord, PermitRecord, SignalRecord } from './journal-records.ts';
import type { TaskSpec } from './task-spec.ts';
import type { CancellationRequest, TaskStatus } from './task-status.ts';

export * from '../cluster/cluster-records.ts';
export {
  FAN_OUT_ITEMS_MAX,
  findFanOutKind,
  isWorkflow,
  parseWorkflowName,
  workflowHandler,
} from '../lifecycle/workflow-handler.ts';
export { BLANKS_ADVICE, hasStrayBlank } from '../names/blanks.ts';
export { EVENT_NAME_RULE, isEventName } from '../names/event-name.ts';
export * from './attempt-records.ts';
export * from './blob-reference.ts';
export type { BatchPolicy } from './declared-fields.ts';
export * from './journal-records.ts';
export type { TaskId } from './task-id.ts';
export * from './task-spec.ts';
export * from './task-status.ts';
export { parseTraceHeaders } from './trace-headers.ts';

/** The stored record types, by name. */
export interface Records {
  readonly event: EventRecord;
  readonly spec: TaskSpec;
  readonly assignment: Assignment;
  readonly batch: BatchRecord;
  readonly status: TaskStatus;
  readonly retry: RetryRecord;
  readonly worker: WorkerRecord;
  readonly primary: PrimaryRecord;
  readonly namespace: NamespaceRecord;
  readonly fullness: Fullness;
  readonly unique: UniqueRecord;
  readonly checkpoint: CheckpointRecord;
  readonly journal: JournalRecord;
  readonly step: JournalEntry;
  readonly signal: SignalRecord;
  readonly progress: ProgressRecord;
  readonly permit: PermitRecord;
  readonly cancellation: CancellationRequest;
}

/** The name of a stored record type. */
export type RecordName = keyof Records;
