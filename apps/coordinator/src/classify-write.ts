import type { ClassifyWrite, GrowingWrite, MeasureSubtree, WritePriority } from '@reeve/server';

/*
 * The coordinator itself tells new work from the writes that finish work, so that back-pressure also holds for
 * producers that ignore it and for other ZooKeeper clients. It needs only the folder names of a namespace
 * (docs/internals/storage.md), and does not load the task model for them.
 */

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

/** Ranks a write by what it does for Reeve's tasks. Its owner is its namespace, or else its top-level znode. */
export const classifyWrite: ClassifyWrite = (write, measure) => {
  const { path } = write;
  const root = findNamespaceRoot(path, measure);
  if (root === undefined) {
    const [, top] = path.split('/', 2);
    return top === 'zookeeper' ? undefined : { priority: rankOther(write), ownerBytes: measure(`/${top}`) ?? 0 };
  }
  const priority = rank(write, path.slice(root.length + 1).split('/'));
  if (priority === undefined) return undefined;
  return { priority, ownerBytes: (measure(root || '/') ?? 0) - (measure(`${root}/namespaces`) ?? 0) };
};

/** Returns the closest namespace root at or above a path. The top of the tree is the empty string. */
function findNamespaceRoot(path: string, measure: MeasureSubtree): string | undefined {
  for (let root = path; ; root = root.slice(0, root.lastIndexOf('/'))) {
    if (measure(`${root}/primary`) !== undefined && measure(`${root}/assignments`) !== undefined) return root;
    if (root === '') return undefined;
  }
}

function rank(write: GrowingWrite, [folder = '', , name, child]: readonly string[]): WritePriority | undefined {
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
      return (child === undefined || MARKER.test(child)) && write.kind !== 'set_data' && !write.data?.length
        ? undefined
        : 'preferred';
    default:
      return rankOther(write);
  }
}

/** A parent cannot finish without its children. A notification is due for work that was accepted. */
function rankTask(write: GrowingWrite): WritePriority | undefined {
  const { parent, work } = parseRecord(write);
  if ((work as { readonly handler?: unknown } | undefined)?.handler === NOTICE_HANDLER) return undefined;
  return parent === undefined ? 'new' : 'follow_up';
}

/** Locks and elections consist of empty parents and small ephemerals, and running tasks may need them. */
function rankOther(write: GrowingWrite): WritePriority {
  const isLock = write.kind === 'create_ephemeral' ? isSmall(write) : (write.data?.length ?? 0) === 0;
  return isLock ? 'preferred' : 'new';
}

function isSmall({ data }: GrowingWrite): boolean {
  return (data?.length ?? 0) <= SMALL_BYTES_MAX;
}

function parseRecord({ data }: GrowingWrite): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(toText(data)));
  } catch {
    return {};
  }
}

function toText(data: GrowingWrite['data']): string {
  if (data === null || Buffer.isBuffer(data)) return String(data);
  const bytes = Buffer.allocUnsafe(data.length);
  data.copyTo(bytes, 0);
  return bytes.toString();
}
