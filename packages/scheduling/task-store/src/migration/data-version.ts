import { tryParseJson } from '@reeve/base';
import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import type { Layout } from '@reeve/tasks';
import { readAll, readZnode } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';

/** The version of the data that this release writes. It is that of the last of `STEPS`. */
export const DATA_VERSION = 2;

/** The content of a namespace's znode `data-version`. */
export interface DataRecord {
  readonly version: number;
  /** Until version 2: the `familiesSince` of the last primary of Reeve 1.3, which the next primary overwrites. */
  readonly familiesSince?: number | undefined;
}

export function encodeDataRecord(value: DataRecord): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/**
 * Reeve 1.0 to 1.3 wrote no such znode, and their data has version 1.
 *
 * @throws TaskStoreError `data_newer`, also for a record that cannot be read
 */
export function toDataRecord({ root }: Layout, result: ReadResult | undefined): DataRecord {
  if (result === undefined || !('data' in result)) return { version: 1 };
  const found = Object(tryParseJson(result.data));
  const version = Number.isInteger(found.version) ? found.version : undefined;
  if (version !== undefined && version <= DATA_VERSION) return found;
  throw new TaskStoreError({ code: 'data_newer', root, version, supported: DATA_VERSION });
}

/** @throws TaskStoreError `data_newer` */
export async function readDataRecord(
  client: Coordination,
  layout: Layout,
  options?: RequestOptions,
): Promise<DataRecord> {
  return toDataRecord(layout, await readZnode(client, layout.dataVersion, options));
}

/** @throws TaskStoreError `data_not_migrated` */
export function requireMigrated({ root }: Layout, { version }: DataRecord): void {
  if (version < DATA_VERSION) throw new TaskStoreError({ code: 'data_not_migrated', root });
}

/** For work that would go wrong on old data. A root without data passes. @throws TaskStoreError `data_not_migrated`, `data_newer` */
export async function requireCurrentData(
  client: Coordination,
  layout: Layout,
  options?: RequestOptions,
): Promise<void> {
  // A new root gets its version before its `primary`.
  const [primary, stored] = await readAll(client, [layout.primary, layout.dataVersion], options);
  if (primary?.ok === true) requireMigrated(layout, toDataRecord(layout, stored));
}
