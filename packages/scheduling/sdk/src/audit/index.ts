/** The audit log, for Reeve's own processes. */
export { type AuditReport, type AuditRequest, queryAuditArchive, readAudit } from './read-audit.ts';
