import type { TransactionPart } from '@reeve/client';
import type { Target } from '../target.ts';
import type { DataRecord } from './data-version.ts';
import type { TaskSurvey } from './task-survey.ts';

/** What a step works with. */
export interface MigrationContext extends Target {
  /** As the migration has found it. */
  readonly found: DataRecord;
  /** Identifies the primary's term. */
  readonly term: string;
  /** Reads the spec of every task, once for all steps. */
  readonly surveyTasks: () => Promise<TaskSurvey>;
  /**
   * Writes atomic items in their order, behind the primary's fence. An item whose znode is gone is skipped, because its task
   * has been deleted.
   */
  readonly write: (items: readonly (readonly TransactionPart[])[]) => Promise<void>;
}

/**
 * One change to stored data. A new primary repeats it after an interruption, so it starts from what is stored. It also meets
 * tasks in the current format, because clients submit and cancel during a migration.
 */
export interface MigrationStep {
  /** The data version that has this change. */
  readonly version: number;
  readonly name: string;
  readonly run: (context: MigrationContext) => Promise<void>;
}
