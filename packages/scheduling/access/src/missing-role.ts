import { CodedError } from '@reeve/base';
import { rolesFor } from './rights.ts';

/** An operation that a coordinator denied. `op` is as in the facts of a ClientError. */
export interface Refused {
  readonly op: string;
  readonly path: string;
}

/** The error text for a caller that lacks a role. */
export interface MissingRole {
  readonly message: string;
  /** How to get the role. */
  readonly advice: string;
}

/** Splits a path in a non-default namespace into the namespace and the path within it. */
const INNER = /\/namespaces\/([^/]+)(?:\/(.+))?$/s;

/**
 * Explains an authorization failure below `root`. Returns undefined for any other error.
 *
 * @param wanted the minimum role that the caller's task needs
 */
export function missingRole(error: unknown, root: string, wanted?: string): MissingRole | undefined {
  const refused = findDenied(error);
  return refused === undefined ? undefined : missingRoleFor(refused, root, wanted);
}

/** Like `missingRole`, for one denied operation of a larger request. */
export function missingRoleFor({ op, path }: Refused, root: string, wanted?: string): MissingRole | undefined {
  if (path !== root && !path.startsWith(`${root}/`)) return undefined;
  const [, inner, below = ''] = INNER.exec(path) ?? [];
  // Namespaces are created and deleted by operators of the default namespace.
  const namespace = below === '' && /create|delete/.test(op) ? undefined : inner;
  const relative = namespace === undefined ? path.slice(root.length + 1) : below;
  const named = formatRoles(rolesFor(op, relative), wanted);
  return { message: `This requires the ${named} role.`, advice: adviceOnRole(named, namespace) };
}

/** Finds the denied operation in an error or its causes. */
function findDenied(error: unknown): Refused | undefined {
  let path: string | undefined;
  for (let at = error; at instanceof CodedError; at = at.cause) {
    const facts = at.facts as { readonly code: string; readonly reason?: string } & Partial<Refused>;
    // A failed create reports the denial as its `reason`.
    if (facts.code !== 'no_auth' && facts.reason !== 'no_auth') break;
    path ??= facts.path;
    if (facts.op !== undefined) return { op: facts.op, path: facts.path ?? path ?? '' };
  }
  return path === undefined ? undefined : { op: 'create', path };
}

function formatRoles(roles: readonly string[], wanted: string | undefined): string {
  // Any role includes reading. Operators may do everything, so they are named only if no other role suffices.
  if (roles.includes('viewer')) return wanted ?? 'viewer';
  return (roles.length > 1 ? roles.filter((role) => role !== 'operator') : roles).join(' or ');
}

function accessCommand(namespace: string | undefined): string {
  return namespace === undefined ? 'reeve access' : `reeve -n ${namespace} access`;
}

/** Returns advice on getting a role, by default in the default namespace. */
export function adviceOnRole(roles: string, namespace?: string): string {
  // The last role has the fewest other permissions.
  const role = roles.split(' ').at(-1);
  // Without a namespace, the command would grant the role in all of them.
  const command = accessCommand(namespace ?? 'default');
  const advice = `Authenticate with --auth or REEVE_AUTH, or ask an operator to run: ${command} grant ${role} IDENTITY`;
  // A caller that cannot even read has no role, and may need more than viewer.
  return role === 'viewer' ? `${advice}. Submitting and cancelling tasks requires the submitter role.` : advice;
}
