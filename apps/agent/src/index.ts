/** The agent supervises the fleet workers on one host. */
export { type RunningAgent, runAgent } from './agent.ts';
export { AgentError, type AgentFacts } from './agent-error.ts';
export { type AgentOptions, FINISH_ONCE_MS } from './agent-options.ts';
export { ReleaseStore } from './release-store.ts';
export type { WorkerStatus } from './worker-status.ts';
