/** Reads task output from workers or from task records. */
export { AttemptLogs, placeOf, startedOf } from './attempt-logs.ts';
export { attemptText, type LogPart, type LogSources } from './attempt-text.ts';
