import { ClientError, type ClientErrorCode, type Coordination, type ReadResult } from '@reeve/client';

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

/** Lists the children of znodes atomically. A missing znode has no children. @throws ClientError */
export async function listEach(client: Coordination, paths: readonly string[]): Promise<(readonly string[])[]> {
  const reads = await client.multiRead(paths.map((path) => ({ op: 'getChildren', path })));
  return reads.map((read, at) => {
    if (!read.ok) throwUnlessMissing(read.code, paths[at] as string);
    return 'children' in read ? read.children : [];
  });
}

function throwUnlessMissing(code: string, path: string): undefined {
  if (code === 'no_node') return undefined;
  throw new ClientError({ code: code as ClientErrorCode, outcome: 'failed', path }, `${path}: ${code}`);
}
