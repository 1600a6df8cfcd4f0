import type { Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { BlobWaits, CompletionResult, WorkerStore } from '@reeve/task-store';
import type { TaskError, TaskId, WorkerOrigin, WorkerRecord } from '@reeve/tasks';
import type { WorkerPool } from '../pool/worker-pool.ts';
import type { StreamWriter } from '../streams/stream-writer.ts';
import type { AttemptValues } from '../values/attempt-values.ts';
import type { WorkerSettings } from '../worker/worker-options.ts';
import type { DurableAssignments, DurableAssignmentsOptions } from './durable-assignments.ts';
import type { ProgressWriter } from './progress-writer.ts';
import type { ValueTransfers } from './value-transfers.ts';
import type { WorkerRegistration } from './worker-registration.ts';

export interface WorkerSessionOptions {
  readonly client: Coordination;
  readonly store: WorkerStore;
  readonly pool: WorkerPool;
  readonly settings: WorkerSettings;
  readonly handlers: () => readonly string[];
  readonly startedAt: number;
  readonly logger: Logger;
  /** Called once when the session is lost or about to expire, before any attempt is stopped. */
  readonly onLost: (reason: string) => void;
  /** Needed only to run durable handlers and workflows. */
  readonly awaitChild?: DurableAssignmentsOptions['awaitChild'];
  /** Needed only to run durable handlers and workflows. */
  readonly nameSkippedUndos?: (taskId: TaskId, error: TaskError, signal: AbortSignal) => Promise<TaskError>;
  /** Shared with the service for child tasks, which also moves large values. */
  readonly blobWaits?: BlobWaits;
  /** Set if the session acts for an HTTP worker. */
  readonly remote?: RemoteWorker;
}

/** An HTTP worker. It is already registered, and the session resumes its assignments. */
interface RemoteWorker extends Pick<WorkerRecord, 'host' | 'pid' | 'encryption'> {
  /** Called when a task is finished, handed back or reassigned. */
  readonly onReleased: (taskId: TaskId, result: CompletionResult | 'handed_back') => void;
}

export type SessionPhase = 'accepting' | 'draining' | 'over';

/** The options of a session, and the parts of it that serve every assignment. */
export interface SessionParts extends WorkerSessionOptions {
  readonly values: AttemptValues;
  readonly blobWaits: BlobWaits;
  readonly transfers: ValueTransfers;
  readonly durable: DurableAssignments;
  readonly streams: StreamWriter;
  readonly progress: ProgressWriter;
  readonly registration: WorkerRegistration;
  readonly origin: WorkerOrigin;
  readonly phase: () => SessionPhase;
}
