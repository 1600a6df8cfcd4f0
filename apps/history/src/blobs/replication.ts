import type { Coordination, RequestOptions } from '@reeve/client';
import { parseS3Location, type S3Location } from './s3-location.ts';

/** The operator's choice of a place for new blobs. */
export interface BlobPlace {
  /** Default: files beside SQLite, or a table in PostgreSQL. */
  readonly s3?: S3Location | undefined;
  /** Stores blobs in files although the coordinators are replicated. */
  readonly trustsDisk?: boolean | undefined;
}

export const UNREPLICATED =
  'The coordinators are replicated, but history would keep large values on the disk of one machine.';

/** Parses the value of `--blobs`. @throws HistoryError `blob_store_unusable` */
export function parseBlobPlace(text: string | undefined, env: NodeJS.ProcessEnv): BlobPlace {
  if (text === undefined) return {};
  return text.trim() === 'disk' ? { trustsDisk: true } : { s3: parseS3Location(text, env) };
}

/** Whether the ensemble has several members. Read it for each use, because members can be added at any time. */
export async function areCoordinatorsReplicated(client: Coordination, options: RequestOptions): Promise<boolean> {
  const reads = [{ op: 'getData', path: '/zookeeper/config' }] as const;
  const [config] = await client.multiRead(reads, { ...options, ignoreChroot: true });
  const text = config !== undefined && 'data' in config ? String(config.data) : '';
  return (text.match(/^server\.\d+=/gm)?.length ?? 0) > 1;
}
