/** Task history: archives finished tasks to SQLite or PostgreSQL, and answers queries about them. */

export { parseBlobPlace } from './blobs/replication.ts';
export { parseS3Location } from './blobs/s3-location.ts';
export { HistoryWriter } from './database/history-writer.ts';
export { type DatabaseOptions, openDatabase } from './database/open-database.ts';
export { type HistoryOptions, type RunningHistory, runHistory } from './run-history.ts';
