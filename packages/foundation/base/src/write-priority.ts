/*
 * Tells new work from the writes that finish work. A full coordinator applies this rule itself, and clients apply it for
 * Apache ZooKeeper. It needs only the folder names of a namespace (docs/internals/storage.md), so that the coordinator does
 * not load the task model.
 */

/** `new` is refused first, then `preferred` and `follow_up`, and `result` last. */
export type WritePriority = 'new' | 'preferred' | 'follow_up' | 'result';

/** A write that may take more room. */
export interface RankedWrite {
  readonly kind: 'create' | 'create_ephemeral' | 'set_data';
  /** The size of its data. */
  readonly bytes: number;
  readText(): string;
}

/** The folders that running, cancelling and deleting tasks write to, and those that operators need. */
const NEVER_REFUSED: ReadonlySet<string> = new Set([
  ...['assignments', 'batches', 'cancels', 'checkpoints', 'holds', 'notices', 'retries', 'throttles'],
  ...['links', 'permits', 'requests', 'sensitive'],
  ...[
    'blobs',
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
  ...['agents', 'fleet-states', 'fleets', 'history', 'history-erased', 'host-plans', 'hosts', 'schedules', 'services'],
  ...['access', 'access-summary', 'audit', 'config', 'consoles', 'lease-key', 'namespaces', 'notify', 'tokens'],
  ...['sign-ins', 'sign-outs'],
  // A receipt is written with its tasks, which decide.
  ...['outboxes', 'task-token-key', 'audit-log'],
]);

/** Up to this size, a result or a step is never refused, and an ephemeral znode is preferred. */
const SMALL_BYTES_MAX = 4096;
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
      return isSmall(write) || parseRecord(write).outcome !== 'succeeded' ? undefined : 'result';
    case 'steps':
      return isSmall(write) ? undefined : 'result';
    // A head stays small, so streams grow by their pages.
    case 'streams':
      return isSmall(write) && child === undefined ? undefined : 'result';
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
