import type { RequestOf } from '@reeve/wire';
import type { ArmedPaths } from './watch-registry.ts';

/** Servers disconnect clients that exceed `jute.maxbuffer`, so paths are sent in small batches (ZOOKEEPER-706). */
export const SET_WATCHES_BYTES_MAX = 128 * 1024;

/** Packet overhead in bytes: the header, the zxid and five list lengths. */
const FIXED_BYTES = 64;

/** A packet that restores watches. Uses `setWatches` when possible, because every server supports it. */
export type SetWatchesPacket =
  | { readonly op: 'setWatches'; readonly body: RequestOf<'setWatches'> }
  | { readonly op: 'setWatches2'; readonly body: RequestOf<'setWatches2'> };

type Lists = { [K in keyof ArmedPaths]: string[] };

/**
 * Builds the packets that restore `paths` and trigger the one-shot watches that changed since `relativeZxid`.
 * Persistent watches come last, because servers before 3.9 keep only the last mode set on a path.
 */
export function setWatchesPackets(paths: ArmedPaths, relativeZxid: number): readonly SetWatchesPacket[] {
  const packets: Lists[] = [];
  let current = emptyLists();
  let bytes = FIXED_BYTES;
  for (const kind of ['data', 'absent', 'children', 'persistent', 'recursive'] as const) {
    for (const path of paths[kind]) {
      const size = 4 + Buffer.byteLength(path);
      if (bytes + size > SET_WATCHES_BYTES_MAX) {
        packets.push(current);
        current = emptyLists();
        bytes = FIXED_BYTES;
      }
      current[kind].push(path);
      bytes += size;
    }
  }
  if (bytes > FIXED_BYTES) packets.push(current);
  return packets.map((lists) => packet(lists, relativeZxid));
}

function emptyLists(): Lists {
  return { data: [], absent: [], children: [], persistent: [], recursive: [] };
}

function packet(lists: Lists, relativeZxid: number): SetWatchesPacket {
  const body = { relativeZxid, dataWatches: lists.data, existWatches: lists.absent, childWatches: lists.children };
  if (lists.persistent.length === 0 && lists.recursive.length === 0) return { op: 'setWatches', body };
  const persistentRecursiveWatches = lists.recursive;
  return { op: 'setWatches2', body: { ...body, persistentWatches: lists.persistent, persistentRecursiveWatches } };
}
