/** The audit log, for Reeve's own processes. */
export { type AuditReport, type AuditRequest, LATEST_CHANGES, queryAuditArchive, readAudit } from './read-audit.ts';
