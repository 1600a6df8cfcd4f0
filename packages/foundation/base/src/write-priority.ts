/*
 * Tells new work from the writes that finish work. A full coordinator applies this rule itself, and clients apply it for
 * Apache ZooKeeper. It needs only the folder names of a namespace (docs/internals/storage.md), so that the coordinator does
 * not load the task model.
 *
 * Whatever a handler can make large, or write repeatedly, has a priority. Only the bookkeeping of accepted work is never
 * refused: a few small records for each task, so that it can always end its attempt, be cancelled and be deleted.
 */

/** `new` and `detail` are refused first, then `preferred` and `follow_up`, then `result`, and `progress` last. */
export type WritePriority = 'new' | 'detail' | 'preferred' | 'follow_up' | 'result' | 'progress';

/** A write that may take more room. */
export interface RankedWrite {
  readonly kind: 'create' | 'create_ephemeral' | 'set_data';
  /** The size of its data. */
  readonly bytes: number;
  readText(): string;
}

/** The folders that running, cancelling and deleting tasks write to, and those that operators need. */
const NEVER_REFUSED: ReadonlySet<string> = new Set([
  ...['assignments', 'batches', 'cancels', 'holds', 'notices', 'throttles'],
  ...['links', 'permits', 'requests', 'sensitive', 'events'],
  ...[
    'blobs',
    'capacity',
    'counts',
    'data-version',
    'full',
    'full-queues',
    'masters',
    'primary',
    'progress',
    'restored',
    'signal-audit',
    'ticks',
    'workers',
  ],
  ...['agents', 'fleet-states', 'fleets', 'history', 'history-erased', 'host-plans', 'hosts', 'services'],
  ...['access', 'access-summary', 'audit', 'config', 'consoles', 'lease-key', 'namespaces', 'notify', 'tokens'],
  ...['sign-ins', 'sign-outs'],
  // A receipt is written with its tasks, which decide.
  ...['outboxes', 'task-token-key', 'audit-log'],
]);

/** A value up to this size is refused later than a larger one. */
const SMALL_BYTES_MAX = 4096;
/** The JSON of a result, errors and output that counts as bookkeeping. The znode itself takes about as much. */
const BRIEF_LENGTH_MAX = 512;
const MARKER = /^~(?:once$|joined-by-)/;
const RECEIPT_PREFIX = 'id-';
const NOTICE_HANDLER = 'reeve.notify';

/** Ranks a write to a path below the root of a namespace. Returns undefined for one that is never refused. */
export function rankWrite(write: RankedWrite, below: string): WritePriority | undefined {
  const [folder = '', , name, child] = below.split('/');
  if (folder === '' || NEVER_REFUSED.has(folder)) return undefined;
  switch (folder) {
    case 'tasks':
      return write.kind === 'set_data' || name === undefined ? undefined : rankTask(write);
    case 'statuses':
      return rankStatus(write);
    case 'retries':
      return rankRetry(write);
    // Tasks that have a checkpoint go first, because they free its room when they finish.
    case 'checkpoints':
      if (name === undefined) return undefined;
      return isSmall(write) ? 'progress' : write.kind === 'set_data' ? 'result' : 'follow_up';
    case 'steps':
      if (name === undefined) return undefined;
      return isSmall(write) ? 'progress' : 'result';
    // A head stays small, so streams grow by their pages.
    case 'streams':
      if (name === undefined) return undefined;
      return isSmall(write) && child === undefined ? 'progress' : 'result';
    // Applications may create one for each of their users. Pausing one changes it.
    case 'schedules':
      return write.kind === 'set_data' || write.bytes === 0 ? undefined : 'progress';
    // A key is written with its task, which decides. The receipt of a join has no task of its own.
    case 'uniques':
      return name?.startsWith(RECEIPT_PREFIX) && write.kind !== 'set_data' ? 'follow_up' : undefined;
    // An idempotency key precedes a request, which may be a cancellation.
    case 'idempotency':
      return 'preferred';
    // Folders and markers are empty. Without its marker, a joined task could be deleted, or at-most-once work repeated.
    case 'signals':
      return (child === undefined || MARKER.test(child)) && write.kind !== 'set_data' && write.bytes === 0
        ? undefined
        : 'preferred';
    default:
      return rankOther(write);
  }
}

/**
 * Retention bounds small statuses, except those of children, which stay for their parent. A cancelled, lost or expired task
 * only takes over what its retry record or its last attempt had.
 */
function rankStatus(write: RankedWrite): WritePriority | undefined {
  if (write.bytes <= BRIEF_LENGTH_MAX) return undefined;
  const { outcome, parent, result, error, log, history } = parseRecord(write);
  if (outcome !== 'succeeded' && outcome !== 'failed') return undefined;
  if (!isSmall(write)) return 'result';
  return parent === undefined || isBrief([result, error, log, history]) ? undefined : 'progress';
}

/** A refused retry record is written again without these fields, so they give way before any value. */
function rankRetry(write: RankedWrite): WritePriority | undefined {
  if (write.bytes <= BRIEF_LENGTH_MAX) return undefined;
  const { lastError, log, logged, history } = parseRecord(write);
  return isBrief([lastError, log, logged, history]) ? undefined : 'detail';
}

function isBrief(fields: readonly unknown[]): boolean {
  return JSON.stringify(fields).length <= BRIEF_LENGTH_MAX;
}

/** A parent cannot finish without its children. A notification is due for work that was accepted. */
function rankTask(write: RankedWrite): WritePriority | undefined {
  const { parent, work } = parseRecord(write);
  if ((work as { readonly handler?: unknown } | undefined)?.handler === NOTICE_HANDLER) return undefined;
  return parent === undefined ? 'new' : 'follow_up';
}

/** Locks and elections consist of empty parents and small ephemerals, and running tasks may need them. */
export function rankOther(write: RankedWrite): WritePriority {
  const isLock = write.kind === 'create_ephemeral' ? isSmall(write) : write.bytes === 0;
  return isLock ? 'preferred' : 'new';
}

function isSmall({ bytes }: RankedWrite): boolean {
  return bytes <= SMALL_BYTES_MAX;
}

function parseRecord(write: RankedWrite): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(write.readText()));
  } catch {
    return {};
  }
}
