import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions, Znode } from '@reeve/client';
import { accessPath, summaryPath } from './access-path.ts';

/**
 * Reads the access record, or its summary if the caller is a viewer. Returns undefined if no role was ever granted.
 *
 * @throws ClientError `no_auth` if the caller has no role
 */
export async function readAccess(
  client: Coordination,
  root: string,
  options?: RequestOptions,
): Promise<(Znode & { readonly isSummary?: boolean }) | undefined> {
  try {
    return await client.getData(accessPath(root), options).catch(ignoreCodes('no_node'));
  } catch (error) {
    ignoreCodes('no_auth')(error);
    const summary = await client.getData(summaryPath(root), options).catch(ignoreCodes('no_node'));
    if (summary === undefined) throw error;
    return { ...summary, isSummary: true };
  }
}
