import { fallBackOn } from '@reeve/base';
import type { Engine } from './servers/engine.ts';
import { fourLetterWord } from './servers/engine-process.ts';

/** The part of a client that is needed to walk the tree. */
export interface Lister {
  getChildren(path: string): Promise<readonly string[]>;
  /** Waits until other clients' writes are visible. */
  sync(path: string): Promise<void>;
}

/** A snapshot of the znodes and watches in a service, used to detect leaks. */
export interface Traces {
  /** All znodes except the service's own. */
  readonly znodes: ReadonlySet<string>;
  /** The total number of watches on all servers. */
  readonly watches: number;
  /** The watched paths that the servers report. Apache ZooKeeper omits child watches. */
  readonly watched: readonly string[];
}

/** Lists every znode and counts the watches on all servers. */
export async function tracesIn(servers: readonly Engine[], lister: Lister): Promise<Traces> {
  const znodes = new Set<string>();
  await lister.sync('/');
  await collect(lister, '/', znodes);
  const counts = await Promise.all(servers.map(watchesOf));
  const watched = await Promise.all(servers.map(({ port }) => fourLetterWord(port, 'wchp')));
  return {
    znodes,
    watches: counts.reduce((sum, count) => sum + count, 0),
    watched: watched.flatMap((answer) => answer.split('\n').filter((line) => line.startsWith('/'))),
  };
}

/** Lists a znode's children. Returns none if it is gone, because a server may delete an empty container at any time. */
export async function childrenIn(lister: Pick<Lister, 'getChildren'>, path: string): Promise<readonly string[]> {
  return lister.getChildren(path).catch(fallBackOn('no_node', []));
}

/** Describes the znodes and watches that were added between two snapshots. */
export function leftSince(before: Traces, now: Traces): readonly string[] {
  const znodes = [...now.znodes].filter((path) => !before.znodes.has(path)).map((path) => `the znode ${path}`);
  if (now.watches <= before.watches) return znodes;
  const known = now.watched.filter((path) => !before.watched.includes(path));
  return [...znodes, `${now.watches - before.watches} watches, among them on: ${known.join(' ')}`];
}

async function collect(lister: Lister, path: string, into: Set<string>): Promise<void> {
  for (const name of await childrenIn(lister, path)) {
    const child = path === '/' ? `/${name}` : `${path}/${name}`;
    if (child === '/zookeeper') continue;
    into.add(child);
    await collect(lister, child, into);
  }
}

/** A server that does not respond counts as leaking watches. */
async function watchesOf({ port }: Engine): Promise<number> {
  const [, count] = /^zk_watch_count\t(\d+)$/m.exec(await fourLetterWord(port, 'mntr')) ?? [];
  return count === undefined ? Number.POSITIVE_INFINITY : Number(count);
}
