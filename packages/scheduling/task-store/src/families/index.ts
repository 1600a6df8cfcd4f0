/** The deletion of families, and what keeps them working with workers of version 1.2. */
export { toMarkerFolders } from '../markers.ts';
export type { WriteItems } from '../multi-write.ts';
export { findSuitedWorker } from '../old-processes.ts';
export { DeletionStore, hasRelatives } from './deletion-store.ts';
export { reopenRecords } from './record-pages.ts';
export { findRefusedRun, listHidingSteps } from './reset-refusals.ts';
