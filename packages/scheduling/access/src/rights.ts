import type { Acl } from '@reeve/client';
import { maskIdentity, ROLES, type Role } from './roles.ts';

/** A ZooKeeper permission letter. `c` and `d` apply to the znode's children. */
export type Letter = 'r' | 'w' | 'c' | 'd' | 'a';

const BITS: Readonly<Record<Letter, number>> = { r: 1, w: 2, c: 4, d: 8, a: 16 };
const ALL = 31;

/** Folders whose children are spread over buckets. */
const BUCKET_FOLDERS = [
  'tasks',
  'statuses',
  'retries',
  'cancels',
  'checkpoints',
  'uniques',
  'notices',
  'holds',
  'throttles',
  'schedules',
  'ticks',
] as const;

/**
 * Each role's permissions beyond reading. All roles may read everything but `CONFIDENTIAL` and two secrets, and
 * operators may do everything.
 */
type Rights = Partial<Record<Exclude<Role, 'operator'>, string>>;

/**
 * The permissions on the znodes of a namespace, by path pattern: `*` is one segment, `**` any number. Unlisted znodes
 * are read-only. Masters write only scheduling state, and workers nothing that decides who runs what.
 */
const RIGHTS: ReadonlyMap<string, Rights> = new Map(
  Object.entries<Rights>({
    // The first master of a new release creates the folders it needs. It may delete nothing here, especially not the
    // roles.
    '': { master: 'c' },
    counts: { master: 'w' },
    'data-version': { master: 'w' },
    'delay-index': { master: 'cd' },
    full: { master: 'w' },
    'full-queues': { master: 'w' },
    primary: { master: 'w' },
    // A master has to revoke a grant from before the roles.
    'slot-grant': { master: 'w' },
    restored: { master: 'w' },
    masters: { master: 'cd' },
    'masters/*': { master: 'w' },
    workers: { worker: 'cd' },
    'workers/*': { worker: 'w' },
    assignments: { master: 'd', worker: 'c' },
    // A worker records its graceful stop in its folder.
    'assignments/*': { master: 'cd', worker: 'dw' },
    'assignments/*/*': { master: 'w', worker: 'w' },
    batches: { master: 'cd' },
    // When a new release adds one of these, its first master creates the buckets.
    ...Object.fromEntries(BUCKET_FOLDERS.map((folder) => [folder, { master: 'c' }])),
    'batches/*': { master: 'cd' },
    // Masters submit the tasks of schedules.
    'tasks/*': { master: 'cd', submitter: 'c' },
    // Masters retry the children of a retried task, and record that the handler of a task has the default `once`.
    'tasks/*/*': { master: 'w' },
    'statuses/*': { master: 'cd', worker: 'c' },
    'retries/*': { master: 'cd', worker: 'c' },
    'retries/*/*': { master: 'w', worker: 'w' },
    // Masters cancel tasks that a newer run of the same schedule replaces.
    'cancels/*': { master: 'cd', submitter: 'c' },
    // A repeated request may add `force` or `cascade`.
    'cancels/*/*': { master: 'w', submitter: 'w' },
    steps: { worker: 'c' },
    'steps/*': { master: 'd', worker: 'c' },
    // A migration rewrites journals.
    'steps/*/*': { master: 'cd', worker: 'cdw' },
    'steps/*/*/*': { master: 'w', worker: 'w' },
    links: { master: 'c', worker: 'c' },
    'links/*': { master: 'cd', worker: 'c' },
    // Masters create records in a migration, and add the children that a retry leaves to the worker.
    'links/*/*': { master: 'cdw', worker: 'cdw' },
    // The primary accepts a worker's request only for a child of a running workflow or durable task.
    requests: { master: 'c', worker: 'c' },
    'requests/*': { master: 'cd', worker: 'c' },
    // Only operators request deletions.
    'requests/deletions': { master: 'd' },
    streams: { worker: 'c' },
    'streams/*': { master: 'd', worker: 'c' },
    'streams/*/*': { master: 'd', worker: 'cdw' },
    'streams/*/*/*': { worker: 'w' },
    // Masters mark the ancestors of a task that they delete on request. A retry proves that a bucket is missing by creating
    // and deleting it.
    signals: { master: 'cd', submitter: 'c' },
    'signals/*': { master: 'cd', submitter: 'c' },
    // Senders raise the folder's version, which makes the limit on pending signals exact.
    'signals/*/*': { master: 'cd', submitter: 'cw', worker: 'd' },
    // A migration rewrites signals.
    'signals/*/*/*': { master: 'w' },
    // Senders can only add entries, and only operators can add verified ones.
    'signal-audit': { master: 'c' },
    'signal-audit/claimed': { master: 'd', submitter: 'c' },
    'signal-audit/verified': { master: 'd' },
    // As with signals, only the primary writes the log. History runs with the same role.
    'audit-log': { master: 'c' },
    'audit-log/important': { master: 'd' },
    'audit-log/routine': { master: 'd' },
    'audit-log/claimed': { master: 'd', submitter: 'c', worker: 'c' },
    'audit-log/consoles': { master: 'd' },
    'audit-log/pages': { master: 'cdw' },
    'audit-log/pages/*': { master: 'w' },
    'audit-log/archived': { master: 'w' },
    'audit-log/copied': { master: 'w' },
    'history/audit-token': {},
    'checkpoints/*': { master: 'd', worker: 'c' },
    'checkpoints/*/*': { worker: 'w' },
    progress: { master: 'd', worker: 'cd' },
    'progress/*': { worker: 'w' },
    'uniques/*': { master: 'cd', submitter: 'c' },
    // Masters create notification tasks.
    'notices/*': { master: 'cd', submitter: 'c' },
    'uniques/*/*': { master: 'cdw', submitter: 'cdw' },
    'holds/*': { master: 'd', worker: 'c' },
    permits: { worker: 'c' },
    'permits/*': { master: 'd', worker: 'cd' },
    'permits/*/*': { master: 'w', worker: 'w' },
    'throttles/*': { master: 'cd' },
    'throttles/*/*': { master: 'w' },
    'schedules/*/*': { master: 'w' },
    'ticks/*': { master: 'cd' },
    'ticks/*/*': { master: 'w' },
    // Masters roll back failed revisions and end expired drains.
    'fleets/*': { master: 'w' },
    hosts: { master: 'd' },
    'fleet-states': { master: 'cd' },
    'fleet-states/*': { master: 'w' },
    'host-plans': { master: 'cd' },
    'host-plans/*': { master: 'w' },
    agents: { worker: 'cd' },
    'agents/*': { worker: 'w' },
    'config/followers': { master: 'cd', worker: 'cd' },
    'config/followers/*': { master: 'w', worker: 'w' },
    'services/**': { worker: 'cdw' },
    // History processes run with the master role. Only operators request erasures.
    history: { master: 'c' },
    'history/cursor': { master: 'w' },
    'history/horizon': { master: 'w' },
    'history/gaps': { master: 'w' },
    'history/servers': { master: 'cd' },
    'history/archivers': { master: 'cd' },
    'history/erasures': { master: 'd' },
    'history-erased': { master: 'cd' },
    // A child is the permit to upload blobs.
    blobs: { master: 'w', worker: 'c', submitter: 'c' },
    // A relay does nothing but submit.
    'outboxes/**': { submitter: 'cdw' },
    // Only operators remove a sensitive path.
    sensitive: { worker: 'c' },
    // Workers store the subscriptions of their handlers.
    events: { worker: 'c' },
    'events/*': { worker: 'cdw' },
    'notify/**': {},
    ...Object.fromEntries(
      ['queues', 'locks', 'semaphores', 'barriers', 'elections'].map((folder) => [
        `${folder}/**`,
        { worker: 'cdw', submitter: 'cdw' },
      ]),
    ),
  }),
);

/**
 * Readable only by operators: notification targets, whose addresses may be secret, with their signing keys; and the key
 * for the leases of HTTP workers, which contain their sessions.
 */
const CONFIDENTIAL: ReadonlySet<string> = new Set(['notify/**', 'lease-key']);

/** The identities that hold each role, in ACL notation such as `sasl:ada`. */
export type RoleHolders = Readonly<Partial<Record<Role, readonly string[]>>>;

/** Returns the `RIGHTS` pattern for a path relative to the namespace root. Znodes of one kind share an ACL. */
export function classifyPath(path: string): string {
  const [folder = '', second, ...rest] = path.split('/').filter((name) => name !== '');
  if (second === undefined) return RIGHTS.has(`${folder}/**`) ? `${folder}/**` : folder;
  const stars = rest.map(() => '/*').join('');
  const candidates = [`${folder}/${second}${stars}`, `${folder}/*${stars}`, `${folder}/**`];
  return candidates.find((kind) => RIGHTS.has(kind)) ?? `${folder}/*${stars}`;
}

/** Whether a role has a permission on znodes of a kind. */
export function mayDo(role: Role, letter: Letter, kind: string): boolean {
  if (role === 'operator') return true;
  // Its readers can create tokens that signal and cancel any task.
  if (letter === 'r' && kind === 'task-token-key') return role === 'submitter';
  if (letter === 'r' && kind === 'history/audit-token') return role === 'master' || role === 'viewer';
  if (letter === 'r') return !CONFIDENTIAL.has(kind);
  return RIGHTS.get(kind)?.[role]?.includes(letter) ?? false;
}

/** Builds the ACL for znodes of a kind. */
export function buildAcl(holders: RoleHolders, kind: string): readonly Acl[] {
  const permsByIdentity = new Map<string, number>();
  for (const role of ROLES) {
    // The other roles need the hashes, because they write them into the ACLs of the znodes that they create.
    if (role === 'viewer' && kind === 'access' && hasHashes(holders)) continue;
    const letters = (Object.keys(BITS) as Letter[]).filter((letter) => mayDo(role, letter, kind));
    const perms = role === 'operator' ? ALL : letters.reduce((sum, letter) => sum | BITS[letter], 0);
    for (const identity of holders[role] ?? [])
      permsByIdentity.set(identity, (permsByIdentity.get(identity) ?? 0) | perms);
  }
  // The clients of every namespace keep to it, also those without a role at the root.
  if (kind === 'capacity') permsByIdentity.set('world:anyone', (permsByIdentity.get('world:anyone') ?? 0) | BITS.r);
  return [...permsByIdentity]
    .filter(([, perms]) => perms !== 0)
    .map(([identity, perms]) => ({ perms, id: parseIdentity(identity) }));
}

function hasHashes(holders: RoleHolders): boolean {
  return Object.values(holders)
    .flat()
    .some((identity) => maskIdentity(identity) !== identity);
}

/** Parses an identity such as `sasl:ada`. */
function parseIdentity(identity: string): Acl['id'] {
  const colon = identity.indexOf(':');
  return { scheme: identity.slice(0, colon), id: identity.slice(colon + 1) };
}

/** Paths that users edit and masters only maintain. A denial here should suggest the operator role, never master. */
const OPERATOR_PATHS = /^(?:schedules|ticks|fleets|hosts|capacity|events)(?:\/|$)/;
/** Likewise for deletions, which a user's retry or deletion of a task makes. */
const OPERATOR_DELETIONS =
  /^(?:tasks|statuses|retries|cancels|checkpoints|notices|holds|throttles\/breakers|steps|streams|signals|links|requests)\//;

/** The permission that each operation needs, and on which znode. */
const NEEDS: Readonly<Record<string, { readonly letter: Letter; readonly of: 'itself' | 'its parent' }>> = {
  create: { letter: 'c', of: 'its parent' },
  delete: { letter: 'd', of: 'its parent' },
  setData: { letter: 'w', of: 'itself' },
  setACL: { letter: 'a', of: 'itself' },
};

/**
 * Returns the roles that may perform an operation. `op` is as in a ClientError's facts; `path` is relative to the root.
 */
export function rolesFor(op: string, path: string): readonly Role[] {
  const name = op.replace(/^multi(Read)? /, '').replace(/^create.*/, 'create');
  const { letter, of } = NEEDS[name] ?? { letter: 'r' as const, of: 'itself' as const };
  if (letter !== 'r' && OPERATOR_PATHS.test(path)) return ['operator'];
  if (letter === 'w' && path.startsWith('tasks/')) return ['operator'];
  if (letter === 'd' && OPERATOR_DELETIONS.test(path)) return ['operator'];
  // A folder is created in order to hold something, so name the roles that may write in it.
  if (name === 'create' && !path.includes('/')) return ROLES.filter((role) => mayChange(role, classifyPath(path)));
  const kind = classifyPath(of === 'itself' ? path : path.slice(0, Math.max(0, path.lastIndexOf('/'))));
  const roles = ROLES.filter((role) => mayDo(role, letter, kind));
  // A master creates only markers there, so it is not the role to suggest to a sender.
  return letter === 'c' && path.startsWith('signals/') ? roles.filter((role) => role !== 'master') : roles;
}

function mayChange(role: Role, kind: string): boolean {
  return role === 'operator' || RIGHTS.get(kind)?.[role] !== undefined;
}
