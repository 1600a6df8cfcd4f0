import { copyAuditLists } from './copy-audit-lists.ts';
import type { MigrationStep } from './migration-step.ts';
import { recordFamilies } from './record-families.ts';
import { recordSignalRuns } from './record-signal-runs.ts';
import { recordWorkflowCuts } from './record-workflow-cuts.ts';
import { upgradeJournals } from './upgrade-journals.ts';

/** The steps, in the order in which they run. Append new ones. After a release, they need a higher `DATA_VERSION`. */
export const STEPS: readonly MigrationStep[] = [
  { version: 2, name: 'family records', run: recordFamilies },
  { version: 2, name: 'runs of signals', run: recordSignalRuns },
  { version: 2, name: 'audit lists', run: copyAuditLists },
  { version: 2, name: 'journals', run: upgradeJournals },
  { version: 2, name: 'retries of workflows', run: recordWorkflowCuts },
];
