/** The parts of history that `reeve backup` and `reeve restore` use. */

export type { BlobBackend } from '../blobs/blob-backend.ts';
export { type BlobContent, collect, toUpload } from '../blobs/blob-content.ts';
export { parseBlobPlace } from '../blobs/replication.ts';
export { S3Backend } from '../blobs/s3-backend.ts';
export { parseS3Location } from '../blobs/s3-location.ts';
export { type ArchivePosition, readArchivePosition } from './archive-position.ts';
export { type DatabaseState, HistoryRestore, type HistoryTarget, type RestoredBlob } from './history-restore.ts';
