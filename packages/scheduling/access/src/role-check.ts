import type { Coordination, RequestOptions } from '@reeve/client';
import { readAccess } from './read-access.ts';

/**
 * Wraps a client so that a caller without a role in the namespace gets an error. Otherwise multiRead would omit the
 * denied znodes and show an empty namespace, and a watch would never fire. A caller has no role if it cannot read the
 * access record or its summary. A single restricted znode is still omitted.
 */
export function withRoleCheck<Session extends Coordination>(client: Session, root: string): Session {
  const requireRole = (options?: RequestOptions) => readAccess(client, root, options);
  const multiRead: Coordination['multiRead'] = async (parts, options) => {
    const results = await client.multiRead(parts, options);
    if (results.some((result) => !result.ok && result.code === 'no_auth')) await requireRole(options);
    return results;
  };
  const watch: Coordination['watch'] = async (path, mode, listener, options) => {
    await requireRole(options);
    return client.watch(path, mode, listener, options);
  };
  return new Proxy(client, {
    get(target, name) {
      if (name === 'multiRead') return multiRead;
      if (name === 'watch') return watch;
      const member: unknown = Reflect.get(target, name, target);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
