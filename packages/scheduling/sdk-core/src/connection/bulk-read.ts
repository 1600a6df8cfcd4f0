import { type Coordination, type ReadPart, type ReadResult, type RequestOptions, readMany } from '@reeve/client';

/** Reads `parts` with at most `perRequest` in one request, chosen so that each reply stays below the size limit. */
export function bulkRead(
  client: Coordination,
  { parts, perRequest, request }: BulkRead,
): Promise<readonly ReadResult[]> {
  return readMany(client, parts, { ...request, partsMax: perRequest });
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
