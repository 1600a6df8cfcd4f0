import { ClientError, type ClientErrorCode, type ReadResult } from '@reeve/client';

/**
 * Unwraps a `getData` result of a multiRead. Returns `undefined` if the znode does not exist.
 *
 * @throws ClientError for any other error
 */
export function unwrapData(read: ReadResult | undefined, path: string) {
  if (read === undefined) return undefined;
  if (!read.ok) return throwUnlessMissing(read.code, path);
  if (!('data' in read)) return undefined;
  return { data: read.data ?? Buffer.alloc(0), version: read.stat.version, stat: read.stat };
}

/** Unwraps a `getChildren` result of a multiRead. A missing znode has no children. @throws ClientError */
export function unwrapChildren(read: ReadResult | undefined, path: string): readonly string[] {
  if (read === undefined) return [];
  if (!read.ok) return throwUnlessMissing(read.code, path) ?? [];
  return 'children' in read ? read.children : [];
}

function throwUnlessMissing(code: string, path: string): undefined {
  if (code === 'no_node') return undefined;
  throw new ClientError({ code: code as ClientErrorCode, outcome: 'failed', path }, `${path}: ${code}`);
}
