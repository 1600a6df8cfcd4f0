import type { Snapshot } from '../model/config-state.ts';
import { decodeKey, isWithin, scopesOf } from '../model/key.ts';
import { decodeValue, type Heads, toHeads } from '../model/records.ts';
import { keyAt } from './config-layout.ts';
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
    const heads = toHeads(scopes, before);
    const keys = names.flat().map(decodeKey);
    const wanted = trees.length === 0 ? keys : keys.filter((key) => trees.some((tree) => isWithin(key, tree)));
    const paths = wanted.map((key) => store.layout.value(key));
    const scopeLists = trees.length === 0 ? [store.layout.scopes] : [];
    const [found, [scopesAfter = []]] = await store.readThenList([...paths, ...folders], scopeLists);
    const headsAfter = toHeads(scopes, found.slice(paths.length));
    // A new scope counts as a change, because the same publish may have updated keys that were already read.
    if (!isSame(heads, headsAfter) || scopesAfter.some((scope) => !heads.has(scope))) continue;
    const values = found.slice(0, paths.length).filter((znode) => znode !== undefined);
    return { heads, values: new Map(values.map((znode) => [keyAt(znode.path), decodeValue(znode)])) };
  }
}

async function listScopes(store: ConfigStore, trees: readonly string[]): Promise<readonly string[]> {
  if (trees.length > 0) return scopesOf(trees);
  const [scopes = []] = await store.list([store.layout.scopes]);
  return scopes;
}

function isSame(before: Heads, after: Heads): boolean {
  return [...after].every(([scope, head]) => before.get(scope)?.revision === head?.revision);
}
