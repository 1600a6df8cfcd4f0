import { CodedError, formatZxid } from '@reeve/base';

/** Why the storage cannot be opened or modified. */
export type StorageFacts =
  | { readonly code: 'log_corrupt'; readonly file: string; readonly offset: number; readonly what: string }
  | { readonly code: 'log_missing'; readonly directory: string; readonly afterZxid: number; readonly found: string }
  | { readonly code: 'snapshot_corrupt'; readonly file: string; readonly what: string }
  | { readonly code: 'epochs_corrupt'; readonly file: string; readonly what: string }
  | { readonly code: 'beyond_snapshot'; readonly directory: string; readonly zxid: number; readonly reason: string }
  | { readonly code: 'log_unwritable'; readonly directory: string; readonly reason: string }
  | {
      readonly code: 'format_unknown';
      readonly file: string;
      readonly version: number;
      /** The format version that this release supports. */
      readonly readable: number;
    }
  | { readonly code: 'foreign_data'; readonly directory: string }
  | { readonly code: 'restore_unfinished'; readonly directory: string }
  | { readonly code: 'directory_locked'; readonly directory: string; readonly holder: string }
  | { readonly code: 'directory_unusable'; readonly directory: string; readonly reason: string };

/** The storage fails rather than risk losing or inventing data. */
export class StorageError extends CodedError<StorageFacts> {
  constructor(facts: StorageFacts, options?: ErrorOptions) {
    super(facts, messageFor(facts), options);
  }
}

const RESTORE = 'restore the directory from a backup or another member';

function messageFor(facts: StorageFacts): string {
  switch (facts.code) {
    case 'log_corrupt':
      return (
        `${facts.file} is corrupt at byte ${facts.offset}: ${facts.what}. Starting would lose acknowledged writes, so ` +
        `${RESTORE}. To discard everything from that point instead, truncate the file to ${facts.offset} bytes and move ` +
        'all later log files and snapshots out of the directory.'
      );
    case 'log_missing':
      return (
        `${facts.directory} is missing the log after zxid ${formatZxid(facts.afterZxid)}: ${facts.found}. ` +
        `Put the missing log files back, or ${RESTORE}.`
      );
    case 'snapshot_corrupt':
      return `${facts.file} is corrupt (${facts.what}), and there is no older snapshot with a complete log. To recover, ${RESTORE}.`;
    case 'epochs_corrupt':
      return (
        `${facts.file} is corrupt (${facts.what}). Without it, this member could vote twice in one epoch. ` +
        'Empty its data and log directories, keeping myid, so that it resynchronizes from the other members.'
      );
    case 'beyond_snapshot':
      return (
        `Cannot truncate ${facts.directory} to zxid ${formatZxid(facts.zxid)}: its snapshots are newer, and the earlier ` +
        `history is incomplete (${facts.reason}). Nothing was changed. The member needs a snapshot from the leader.`
      );
    case 'log_unwritable':
      return `Cannot write to ${facts.directory} (${facts.reason}). Nothing was changed. Fix the disk first.`;
    case 'format_unknown':
      return (
        `${facts.file} has format version ${facts.version}, but this release of Reeve reads only version ${facts.readable}. ` +
        'Run the release that wrote it, or create a backup with that release and restore it into an empty dataDir with this one.'
      );
    case 'foreign_data':
      return (
        `${facts.directory} contains Apache ZooKeeper data (version-2), which Reeve cannot use. ` +
        'Choose an empty dataDir, and copy the znodes with "reeve migrate".'
      );
    case 'restore_unfinished':
      return `A restore into ${facts.directory} was interrupted. Repeat "reeve restore", or empty the directory and repeat "reeve coordinator restore".`;
    case 'directory_locked':
      return `${facts.directory} is in use by another coordinator (${facts.holder}). Stop it or choose another dataDir.`;
    case 'directory_unusable':
      return `Cannot use ${facts.directory} as a data directory: ${facts.reason}. Make it writable for this user or choose another dataDir.`;
  }
}
