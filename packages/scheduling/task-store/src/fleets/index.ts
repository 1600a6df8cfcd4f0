/** Reads and writes of the znodes of fleets and hosts. */
export * from './fleet-store.ts';
export * from './host-fetch.ts';
export * from './worker-restrictions.ts';
