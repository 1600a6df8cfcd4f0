import type { Stat } from '@reeve/client';
import { isEphemeral, nextSequenceNumber } from './side.ts';

/** The last seen state of a source znode. */
export interface SeenZnode {
  readonly kind: 'copied' | 'ephemeral';
  readonly czxid: number;
  mzxid: number;
  version: number;
  aversion: number;
  dataLength: number;
  /** -1 forces the children to be listed again. */
  pzxid: number;
  /** The next sequence number. */
  creates: number;
}

/** The source znodes that were copied or skipped as ephemeral. */
export class CopiedZnodes {
  readonly #known = new Map<string, SeenZnode>();

  get(path: string): SeenZnode | undefined {
    return this.#known.get(path);
  }

  entries(): IterableIterator<[string, SeenZnode]> {
    return this.#known.entries();
  }

  add(path: string, stat: Stat): void {
    const { czxid, mzxid, version, aversion, dataLength, pzxid } = stat;
    const kind = isEphemeral(stat) ? 'ephemeral' : 'copied';
    const creates = nextSequenceNumber(stat);
    this.#known.set(path, { kind, czxid, mzxid, version, aversion, dataLength, pzxid, creates });
  }

  remove(path: string): void {
    this.#known.delete(path);
  }

  count(kind: SeenZnode['kind']): number {
    let count = 0;
    for (const known of this.#known.values()) if (known.kind === kind) count += 1;
    return count;
  }

  /** Returns `tops` and their descendants, children first. */
  branches(tops: ReadonlySet<string>): string[] {
    if (tops.size === 0) return [];
    const found = [...this.#known.keys()].filter((path) => hasAncestorIn(path, tops));
    return found.sort((a, b) => depth(b) - depth(a));
  }
}

/** Whether `tops` has the path or one of its ancestors. */
export function hasAncestorIn(path: string, tops: ReadonlySet<string>): boolean {
  for (let at = path; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) if (tops.has(at)) return true;
  return false;
}

/** The depth of a path, for sorting. */
export function depth(path: string): number {
  return path.split('/').length;
}
