/** The master process: watches all tasks and workers, runs for primary, and assigns tasks. */
export { type RunningMaster, runMaster } from './election/master.ts';
export type { MasterCount } from './election/master-count.ts';
export type { FleetReport, MasterReport, MasterRole } from './election/master-session.ts';
export { MasterError, type MasterFacts } from './master-error.ts';
export type { MasterOptions } from './master-options.ts';
export type { TermReport, TermSurvey } from './scheduling/scheduler.ts';
