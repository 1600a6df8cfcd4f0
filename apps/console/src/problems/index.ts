/** The one list of problems behind `reeve status`, its check, the console's overview and the problem webhooks. */
export { findCoordinatorProblems } from './coordinator-problems.ts';
export { findProblems, gradeProblem, summarizeProblems } from './find-problems.ts';
export { readServices, readZooKeeperProblems } from './read-services.ts';
export { checkUsage } from './zookeeper-problems.ts';
