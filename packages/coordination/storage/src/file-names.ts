/** Contains the key that session passwords are derived from. */
export const SESSION_SECRET_FILE = 'session.secret';

/** A marker that exists during a restore. A coordinator refuses to start while it is present. */
export const UNFINISHED_RESTORE_FILE = 'restore.unfinished';

/** Contains the epochs of an ensemble member. */
export const EPOCHS_FILE = 'epochs';

/** Written by a restore. Contains the zxid that all new writes must exceed. */
export const ZXID_FLOOR_FILE = 'zxid.floor';

/** Exists once the data of an ensemble member has differed from the majority's. The member then refuses to join. */
export const DIVERGED_FILE = 'diverged';

/** Says that an ensemble member's data is `copied` or `disputed`, until a comparison has confirmed it. */
export const UNCONFIRMED_FILE = 'unconfirmed';

/** Records how far the log of an ensemble member is committed, and in which epochs. */
export const LINEAGE_FILE = 'lineage';

const STATE_FILES = [SESSION_SECRET_FILE, EPOCHS_FILE, ZXID_FLOOR_FILE, DIVERGED_FILE, UNCONFIRMED_FILE, LINEAGE_FILE];

/** Whether a file holds the state of a coordinator, or is a temporary copy of such a file. */
export function isCoordinatorFile(name: string): boolean {
  const isData = /^(log|snapshot|install)\.([0-9a-f]{1,16}|tmp|cut|spare|probe)$/.test(name);
  return isData || STATE_FILES.some((file) => name === file || name === `${file}.tmp`);
}

/** Whether an entry of a data directory belongs to its coordinator. `replaced-` holds the data from before a restore. */
export function isCoordinatorEntry(name: string): boolean {
  return isCoordinatorFile(name) || /^(myid$|owner\.|replaced-)/.test(name);
}
