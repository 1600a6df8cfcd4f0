import { chunk } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, RequestOptions } from '@reeve/client';

/** Reads `parts` in batches of `perRequest`, chosen so that each reply stays below the size limit. */
export async function bulkRead(
  client: Coordination,
  { parts, perRequest, request }: BulkRead,
): Promise<readonly ReadResult[]> {
  const results: ReadResult[] = [];
  for (const batch of chunk(parts, perRequest)) results.push(...(await client.multiRead(batch, request)));
  return results;
}

export interface BulkRead {
  readonly parts: readonly ReadPart[];
  readonly perRequest: number;
  readonly request: RequestOptions;
}

/** Returns the child names of a read, or none if the znode does not exist. */
export function toChildNames(result: ReadResult | undefined): readonly string[] {
  return result !== undefined && 'children' in result ? result.children : [];
}
