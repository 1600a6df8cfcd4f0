/** Whole ensembles in virtual time: members run the production code, everything around them is simulated. */
export { variants } from './broken/variants.ts';
export { Chance } from './chance.ts';
export type { CommittedTxn } from './checkers/commit-order.ts';
export { perform } from './deeds.ts';
export { type Elections, type ElectionsResult, runElections } from './elections/run-elections.ts';
export { HABITS, type Habit } from './elections/simulated-master.ts';
export { messageIn } from './message-in.ts';
export { DEED_NAMES, type Deed, type DeedName, type Plan, parsePlan, planText, type Setup } from './plan.ts';
export { planOfSeed, type Wanted } from './plan-of-seed.ts';
export { mend, type RunResult, run, settle } from './run.ts';
export { noSabotage, type Sabotage } from './sabotage.ts';
export type { Stream } from './stream.ts';
export type { PromiseName, Violation } from './violation.ts';
export { TIMING, World, type WorldOptions } from './world.ts';
