import type { BatchPolicy } from '@reeve/tasks/task';

/** The key under which a batch handler keeps its function. It is global, so that two copies of this package agree on it. */
export const BATCH_MARK: unique symbol = Symbol.for('reeve.batch-handler');

/** What `batchHandler()` adds to a handler. */
export interface Batching {
  readonly policy: BatchPolicy;
  run(payloads: readonly unknown[], context: object): unknown;
}

/** Returns undefined unless the handler was created by `batchHandler()`. */
export function findBatching(handler: object): Batching | undefined {
  return (handler as { readonly [BATCH_MARK]?: Batching })[BATCH_MARK];
}
