/** The deletion of families. */
export { toMarkerFolders } from '../markers.ts';
export type { WriteItems } from '../multi-write.ts';
export { DeletionStore, hasRelatives } from './deletion-store.ts';
