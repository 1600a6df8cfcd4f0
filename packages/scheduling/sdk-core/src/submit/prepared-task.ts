import type { SignalledSubmit, UniqueTask } from '@reeve/task-store';
import type { LinkedTask, TaskId } from '@reeve/tasks';
import type { Applicant } from './admission.ts';
import type { GrantClaim } from './granted-submits.ts';
import type { TaskRequest } from './task-request.ts';
import type { UniqueThen } from './unique-options.ts';

/** What `parseSubmitSignal` makes of the option. */
export type ParsedSignal = Pick<SignalledSubmit, 'signal' | 'sender' | 'isRepeatable'>;

/**
 * A task to submit. A `made` id is generated, so no other task can have it. A `derived` one is that of a child, which is
 * retained while its parent may submit it again.
 */
export interface PreparedTask extends LinkedTask, Applicant, Pick<UniqueTask, 'needsReceipt'> {
  readonly id: 'given' | 'derived' | 'made';
  readonly ifTaken: UniqueThen;
  /** Once this is aborted, no write of the task begins. Unlike the signal of a call, it lets submits share a transaction. */
  readonly abandoned?: AbortSignal;
  /** Set if it may use a slot grant. */
  readonly claim?: GrantClaim | undefined;
  /** The signal that goes with it. Such a task is submitted alone. */
  readonly sent?: ParsedSignal;
  /** For a child, its counterparts from earlier runs of its parent. */
  readonly replaces?: readonly TaskId[] | undefined;
  /** How the spans of its attempts relate to the submit span. */
  readonly spans?: TaskRequest['trace'];
}
