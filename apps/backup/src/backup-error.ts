import { CodedError } from '@reeve/base';

/**
 * `backup_destination_failed`: the directory or bucket cannot be read or written. `backup_conflict`: it holds the backups
 * of another cluster. `backup_damaged`: a file of a backup is missing or corrupt.
 */
export class BackupError extends CodedError<{
  readonly code: 'backup_destination_failed' | 'backup_conflict' | 'backup_damaged' | 'backup_incomplete';
  readonly advice: string;
}> {}
