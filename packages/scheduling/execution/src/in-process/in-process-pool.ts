import { AttemptPool, type AttemptPoolOptions } from '../pool/attempt-pool.ts';
import type { PoolEvents } from '../pool/worker-pool.ts';
import { WorkflowExecutor } from '../pool/workflow-executor.ts';
import { InProcessExecutor, type InProcessOptions } from './in-process-executor.ts';

/** A pool that runs handlers and workflows in this process. */
export function createInProcessPool(
  options: InProcessOptions & Pick<AttemptPoolOptions, 'slots' | 'devices'>,
  events: PoolEvents,
): AttemptPool {
  return new AttemptPool({
    slots: options.slots,
    devices: options.devices,
    events,
    createExecutors: (host) => ({
      executors: [
        new InProcessExecutor({ ...options, keepsLargeJson: true }, host),
        new WorkflowExecutor(options, host),
      ],
    }),
  });
}
