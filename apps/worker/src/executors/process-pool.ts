import {
  AttemptPool,
  type ExecutorGroup,
  type ExecutorHost,
  type PoolEvents,
  WorkflowExecutor,
} from '@reeve/execution';
import { CommandExecutor } from './command-executor.ts';
import { DedicatedExecutor } from './dedicated-executor.ts';
import { IsolatedExecutor } from './isolated-executor.ts';
import { RunnerSupervisor, type SupervisorOptions } from './runner-supervisor.ts';
import { SharedExecutor } from './shared-executor.ts';

export interface ProcessPoolOptions extends SupervisorOptions {
  readonly slots: number;
  /** `shared`: handlers run concurrently in a few processes. `own`: a process runs one attempt at a time. */
  readonly processes: 'own' | 'shared';
}

/** A pool that runs handlers and commands in child processes, and workflows in this one. */
export function createProcessPool(options: ProcessPoolOptions, events: PoolEvents): AttemptPool {
  const createExecutors = (host: ExecutorHost): ExecutorGroup => {
    const supervisor: RunnerSupervisor = new RunnerSupervisor(options, host, () => shared ?? isolated);
    const isolated = new IsolatedExecutor(supervisor);
    const shared = options.processes === 'shared' ? new SharedExecutor(supervisor) : undefined;
    const executors = [
      new DedicatedExecutor(supervisor),
      isolated,
      new CommandExecutor(supervisor),
      new WorkflowExecutor(options.settings, host),
    ];
    return { executors: shared === undefined ? executors : [shared, ...executors], supervisor };
  };
  return new AttemptPool({ slots: options.slots, devices: options.devices, events, createExecutors });
}
