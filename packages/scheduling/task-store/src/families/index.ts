/** The deletion of families. */

export type { WriteItems } from '../multi-write.ts';
export { toMarkerFolders } from '../tasks/markers.ts';
export { DeletionStore, hasRelatives } from './deletion-store.ts';
