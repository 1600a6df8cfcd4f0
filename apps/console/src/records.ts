import { codeOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';

/** Maximum write attempts when concurrent changes conflict. */
const ATTEMPTS_MAX = 20;

/** Encodes one of the console's own records in the coordinators. */
export function encodeRecord(record: object): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...record }));
}

/** Replaces a record unless `change` returns `undefined`, and starts again if another writer was first. */
export async function changeRecord(
  client: Coordination,
  path: string,
  change: (data: Uint8Array | null, writtenAt: number) => object | undefined,
): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    const { data, stat } = await client.getData(path);
    const changed = change(data, stat.mtime);
    if (changed === undefined) return;
    try {
      await client.setData(path, encodeRecord(changed), { version: stat.version });
      return;
    } catch (error) {
      if (codeOf(error) !== 'bad_version' || tries === ATTEMPTS_MAX) throw error;
    }
  }
}
