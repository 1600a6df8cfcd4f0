import { CodedError } from '@reeve/base';

/** Why a backup, restore or inspection failed. */
export type ArchiveFacts =
  | { readonly code: 'directory_missing'; readonly directory: string }
  | { readonly code: 'directory_foreign'; readonly directory: string; readonly what: string }
  | { readonly code: 'directory_unsettled'; readonly directory: string; readonly reason: string }
  | { readonly code: 'target_not_empty'; readonly directory: string; readonly found: string }
  | { readonly code: 'file_unreadable'; readonly file: string; readonly reason: string }
  | { readonly code: 'file_unwritable'; readonly file: string; readonly reason: string }
  | { readonly code: 'file_unrecognised'; readonly file: string }
  | { readonly code: 'no_state'; readonly file: string }
  | { readonly code: 'backup_damaged'; readonly file: string; readonly offset: number; readonly what: string }
  | { readonly code: 'backup_forbidden' }
  | { readonly code: 'backup_unsupported' }
  | { readonly code: 'backup_interrupted'; readonly reason: string }
  | { readonly code: 'zxids_exhausted'; readonly nowMs: number }
  | { readonly code: 'format_unknown'; readonly file: string; readonly what: string }
  | { readonly code: 'zookeeper_data_damaged'; readonly file: string; readonly offset: number; readonly what: string };

/** The error type of backup, restore and inspection. */
export class ArchiveError extends CodedError<ArchiveFacts> {
  constructor(facts: ArchiveFacts, options?: ErrorOptions) {
    super(facts, messageFor(facts), options);
  }
}

/** Whether the error came from a system call. */
export function isSystemError(error: unknown): boolean {
  return typeof error === 'object' && error !== null && 'syscall' in error;
}

function messageFor(facts: ArchiveFacts): string {
  switch (facts.code) {
    case 'directory_missing':
      return `${facts.directory} does not exist. Specify a coordinator's data directory.`;
    case 'directory_foreign':
      return `${facts.directory} is not a data directory (${facts.what}). Specify the coordinator's dataDir.`;
    case 'directory_unsettled':
      return (
        `${facts.directory} kept changing while it was being read (${facts.reason}). ` +
        'Try again, or wait until the write load is lower.'
      );
    case 'target_not_empty':
      return `${facts.directory} is not empty (it contains ${facts.found}). Restore into an empty or new directory.`;
    case 'file_unreadable':
      return `Cannot read ${facts.file}: ${facts.reason}`;
    case 'file_unwritable':
      return `Cannot write ${facts.file}: ${facts.reason}`;
    case 'file_unrecognised':
      return `${facts.file} is not a Reeve transaction log, snapshot or backup.`;
    case 'no_state':
      return `${facts.file} is a transaction log and contains no tree. Specify a data directory, snapshot or backup.`;
    case 'backup_damaged':
      return `${facts.file} is corrupt at byte ${facts.offset}: ${facts.what}. Nothing was restored. Use another backup.`;
    case 'backup_forbidden':
      return (
        'A backup contains every payload and ACL, so it requires the READ and ADMIN permissions on all znodes. ' +
        'Authenticate as an operator of every namespace or as the super user, or run the command on a coordinator with --config.'
      );
    case 'backup_unsupported':
      return (
        'The server does not offer backups over the network. That requires a Reeve coordinator, ' +
        'and an address without a chroot path. Otherwise, run the command on a coordinator with --data-dir or --config.'
      );
    case 'backup_interrupted':
      return (
        `The backup was interrupted repeatedly (${facts.reason}). The coordinator may be serving other backups, or its ` +
        'writes may be faster than the network. Try again, or run the command on a coordinator with --config.'
      );
    case 'zxids_exhausted':
      return (
        'Cannot raise the fencing tokens that far. Nothing was restored. ' +
        `Check --fence-above, and this machine's clock, which shows ${new Date(facts.nowMs).toISOString()}.`
      );
    case 'format_unknown':
      return `${facts.file} uses ${facts.what}, which this version of Reeve cannot read.`;
    case 'zookeeper_data_damaged':
      return `${facts.file} is corrupt at byte ${facts.offset}: ${facts.what}`;
  }
}
