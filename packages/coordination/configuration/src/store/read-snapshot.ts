import type { Znode } from '@reeve/client';
import type { Snapshot } from '../model/config-state.ts';
import { decodeKey, isWithin, scopeOf } from '../model/key.ts';
import { decodeHead, decodeValue, type Head, type ValueRecord } from '../model/records.ts';
import type { ConfigStore } from './config-store.ts';

/**
 * Reads a consistent snapshot of the given prefixes, or of all keys if none. Retries if a change intervenes.
 * The values and the check that follows them are one ordered read, which lets a snapshot fit between frequent changes.
 */
export async function readSnapshot(store: ConfigStore, trees: readonly string[]): Promise<Snapshot> {
  for (;;) {
    const scopes = await listScopes(store, trees);
    const folders = scopes.map((scope) => store.layout.scope(scope));
    const [before, names] = await store.readThenList(folders, folders);
    const heads = toHeads(store, scopes, before);
    const keys = names.flat().map(decodeKey);
    const wanted = trees.length === 0 ? keys : keys.filter((key) => trees.some((tree) => isWithin(key, tree)));
    const paths = wanted.map((key) => store.layout.value(key));
    const scopeLists = trees.length === 0 ? [store.layout.scopes] : [];
    const [found, [scopesAfter = []]] = await store.readThenList([...paths, ...folders], scopeLists);
    const headsAfter = toHeads(store, scopes, found.slice(paths.length));
    // A new scope counts as a change, because the same publish may have updated keys that were already read.
    if (!isSame(heads, headsAfter) || scopesAfter.some((scope) => !heads.has(scope))) continue;
    const values = new Map<string, ValueRecord>();
    for (const [i, key] of wanted.entries()) {
      const znode = found[i];
      if (znode !== undefined) values.set(key, decodeValue(paths[i] as string, znode.data));
    }
    return { heads, values };
  }
}

async function listScopes(store: ConfigStore, trees: readonly string[]): Promise<readonly string[]> {
  if (trees.length > 0) return [...new Set(trees.map(scopeOf))];
  const [scopes = []] = await store.list([store.layout.scopes]);
  return scopes;
}

function isSame(before: Heads, after: Heads): boolean {
  return [...after].every(([scope, head]) => before.get(scope)?.revision === head?.revision);
}

type Heads = ReadonlyMap<string, Head | undefined>;

function toHeads(store: ConfigStore, scopes: readonly string[], found: readonly (Znode | undefined)[]): Heads {
  const paths = scopes.map((scope) => store.layout.scope(scope));
  return new Map(scopes.map((scope, i) => [scope, found[i] && decodeHead(paths[i] as string, found[i].data)] as const));
}
