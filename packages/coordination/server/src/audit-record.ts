import type { AuditNote } from '@reeve/replica';
import { type Acl, type Identity, NO_SESSION, PERMISSIONS } from '@reeve/wire';

/** An audit log record, with ZooKeeper's field names. */
export interface AuditRecord {
  readonly session?: string;
  /** The client's authenticated identities, including its IP address. For server actions, the process owner. */
  readonly user: string;
  readonly ip?: string;
  readonly operation: AuditNote['operation'] | 'serverStart' | 'serverStop';
  readonly znode?: string;
  readonly znode_type?: string;
  readonly acl?: string;
  readonly result: 'success' | 'failure' | 'invoked';
}

/** Converts a replica's audit note to a log record. */
export function auditRecord(note: AuditNote, processUser: string): AuditRecord {
  const { session, requester, operation, path, mode, acl, result } = note;
  return {
    ...(session === NO_SESSION ? {} : { session: `0x${session.replace(/^0+/, '')}` }),
    user: requester === undefined ? processUser : requester.identities.map(toUserName).filter(Boolean).join(','),
    ...(requester === undefined ? {} : { ip: requester.address }),
    operation,
    ...(path === undefined ? {} : { znode: path }),
    ...(mode === undefined ? {} : { znode_type: mode }),
    ...(acl === undefined ? {} : { acl: acl.map(formatAclEntry).join(',') }),
    result,
  };
}

/** Returns the user name, without the password hash of a digest identity. */
function toUserName({ scheme, id }: Identity): string {
  return scheme === 'digest' ? (id.split(':', 1)[0] ?? '') : id;
}

/** In ZooKeeper's order. Each is shown as its first letter. */
const SHOWN_PERMISSIONS = ['create', 'delete', 'read', 'write', 'admin'] as const;

function formatAclEntry({ perms, id }: Acl): string {
  const granted = SHOWN_PERMISSIONS.map((name) => ((perms & PERMISSIONS[name]) === 0 ? '' : name[0])).join('');
  return `${id.scheme}:${id.id}:${granted}`;
}
