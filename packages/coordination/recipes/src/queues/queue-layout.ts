/** The znode layout of a queue. `entries` and `taken` match kazoo's `LockingQueue`, so kazoo clients can share it. */
export interface QueueLayout {
  readonly path: string;
  /** One child per item, named `entry-<priority>-<sequence>` so that names sort in queue order. */
  readonly entries: string;
  /** One ephemeral marker per claimed item, with the item's name. Its data identifies the consumer. */
  readonly taken: string;
  /** One child per delayed item, named `due-<epoch milliseconds>-<priority>-<sequence>`. */
  readonly delayed: string;
  /** The consumers waiting for an item. */
  readonly takers: string;
  /** The producers waiting for capacity. `marks` holds the producers' exactly-once markers. */
  readonly putters: string;
  readonly marks: string;
}

export function queueLayout(path: string): QueueLayout {
  return {
    path,
    entries: `${path}/entries`,
    taken: `${path}/taken`,
    delayed: `${path}/delayed`,
    takers: `${path}/takers`,
    putters: `${path}/putters`,
    marks: `${path}/marks`,
  };
}

/** The default priority, as in kazoo. */
export const PRIORITY_DEFAULT = 100;
/** The lowest priority; 0 is the highest. */
export const PRIORITY_MAX = 999;

const PRIORITY_DIGITS = 3;
const DUE_DIGITS = 15;

const ENTRY_NAME = /^entry-(\d{3})-\d{10}$/;
const DELAYED_NAME = /^due-(\d{15})-(\d{3})-\d{10}$/;

/** The name prefix of an item. The server appends the sequence number. */
export function entryPrefix(priority: number): string {
  return `entry-${padded(priority, PRIORITY_DIGITS)}-`;
}

/** Parses the priority from an item's name. Returns `undefined` for other names. */
export function parsePriority(name: string): number | undefined {
  const digits = ENTRY_NAME.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** The name prefix of a delayed item. */
export function delayedPrefix(dueMs: number, priority: number): string {
  return `due-${padded(Math.ceil(dueMs), DUE_DIGITS)}-${padded(priority, PRIORITY_DIGITS)}-`;
}

/** Parses the name of a delayed item. Returns `undefined` for other names. */
export function parseDelay(name: string): { readonly dueMs: number; readonly priority: number } | undefined {
  const [, due, priority] = DELAYED_NAME.exec(name) ?? [];
  return due === undefined ? undefined : { dueMs: Number(due), priority: Number(priority) };
}

function padded(value: number, digits: number): string {
  return String(value).padStart(digits, '0');
}
