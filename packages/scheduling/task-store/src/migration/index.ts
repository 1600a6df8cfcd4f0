/** The migration of stored data. Only this directory knows the formats of earlier versions of Reeve. */
export { checkMigration, type MigrationOptions, migrate, prepareMigration } from './migrate.ts';
export { listOtherProcesses } from './other-processes.ts';
export { readSharedWebhookSecret } from './shared-webhook-secret.ts';
