import type { Snapshot } from '../model/config-state.ts';
import { decodeKey, isWithin, scopeOf } from '../model/key.ts';
import { decodeHead, decodeValue, type Head, type ValueRecord } from '../model/records.ts';
import type { ConfigStore } from './config-store.ts';

/**
 * Reads a consistent snapshot of the given prefixes, or of all keys if none. Retries if a change intervenes.
 * Requests are answered in order, so they are sent together, which lets a snapshot fit between frequent changes.
 */
export async function readSnapshot(store: ConfigStore, trees: readonly string[]): Promise<Snapshot> {
  for (;;) {
    const scopes = await listScopes(store, trees);
    const folders = scopes.map((scope) => store.layout.scope(scope));
    const [heads, names] = await Promise.all([readHeads(store, scopes), store.list(folders)]);
    const keys = names.flat().map(decodeKey);
    const wanted = trees.length === 0 ? keys : keys.filter((key) => trees.some((tree) => isWithin(key, tree)));
    const paths = wanted.map((key) => store.layout.value(key));
    const [found, headsAfter, scopesAfter] = await Promise.all([
      store.read(paths),
      readHeads(store, scopes),
      listScopes(store, trees),
    ]);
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

async function readHeads(store: ConfigStore, scopes: readonly string[]): Promise<Heads> {
  const paths = scopes.map((scope) => store.layout.scope(scope));
  const found = await store.read(paths);
  return new Map(scopes.map((scope, i) => [scope, found[i] && decodeHead(paths[i] as string, found[i].data)] as const));
}
