/** Domain-independent utilities: ports, coded errors, invariants, bounded queues and bounded concurrency. */
export * from './assert.ts';
export * from './backoff.ts';
export * from './bounded-queue.ts';
export * from './chunk.ts';
export * from './deferred.ts';
export * from './each-limited.ts';
export * from './errors.ts';
export * from './exact-json.ts';
export * from './hash.ts';
export * from './heap.ts';
export * from './json-text.ts';
export * from './nearest.ts';
export * from './ports.ts';
export * from './secrets.ts';
export * from './single-flight.ts';
export * from './text.ts';
export * from './units.ts';
