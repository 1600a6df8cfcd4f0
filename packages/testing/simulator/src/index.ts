/** Deterministic simulation of coordinator ensembles: production replicas on simulated clocks, disks and networks. */
export { variants } from './broken/variants.ts';
export type { CommittedTxn } from './checkers/commit-order.ts';
export { type Elections, type ElectionsResult, runElections } from './elections/run-elections.ts';
export { BEHAVIOURS, type Behaviour } from './elections/simulated-master.ts';
export { generatePlan, type PlanOverrides } from './generate-plan.ts';
export { messageIn } from './network/message-in.ts';
export type { Stream, StreamEnd } from './network/stream.ts';
export { formatPlan, type Plan, parsePlan, type Setup, STEP_NAMES, type Step, type StepName } from './plan.ts';
export { endFaults, type RunResult, run, settle } from './run.ts';
export { noSabotage, type Sabotage } from './sabotage.ts';
export { SeededRandom } from './seeded-random.ts';
export { perform } from './steps.ts';
export type { RuleName, Violation } from './violation.ts';
export { TIMING, World, type WorldOptions } from './world.ts';
