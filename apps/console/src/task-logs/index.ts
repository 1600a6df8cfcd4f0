/** Reads task output from workers or from task records. */
export { readArchivedLog } from './archived-log.ts';
export { AttemptLogs, countStartedAttempts, locateAttempt } from './attempt-logs.ts';
export { type LogPart, type LogSources, streamAttemptLog } from './attempt-text.ts';
