/** The audit log on the coordinators. */
export { type AuditBacklog, AuditLogStore, type StoredIndex } from './audit-log-store.ts';
export { AuditWriter, type WithClient } from './audit-writer.ts';
export { type ConsoleMark, ConsoleMarks } from './console-marks.ts';
