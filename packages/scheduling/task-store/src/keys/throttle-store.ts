import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import {
  type BreakerTarget,
  bucketOfName,
  buckets,
  decodeOpenRecord,
  decodeThrottle,
  type KeyHold,
  type Layout,
  type OpenBreaker,
  openBreakerPath,
  openBreakersPath,
  parseBreakerMark,
  parseBucketId,
  parseHoldName,
  type RateUsage,
  throttlePath,
  unescapeName,
} from '@reeve/tasks';
import { writeMulti } from '../multi-write.ts';
import { readParts, readSmall, toNames, toZnode } from '../reads/read-records.ts';

/** This many lists of up to 1 MB fit into one reply. */
const LISTS_PER_REQUEST = 8;

/** A hold and its znode. */
export interface StoredHold extends KeyHold {
  readonly path: string;
}

/** Ends holds early. */
export async function releaseHolds(
  client: Coordination,
  holds: readonly StoredHold[],
  options?: RequestOptions,
): Promise<void> {
  await writeMulti(client, { items: holds, toParts: ({ path }) => [{ op: 'delete', path }] }, options);
}

/** Closes open circuits. The primary follows. */
export async function closeBreakers(
  client: Coordination,
  { layout, targets }: { readonly layout: Layout; readonly targets: readonly BreakerTarget[] },
  options?: RequestOptions,
): Promise<void> {
  const items = targets.map((target) => openBreakerPath(layout, target));
  await writeMulti(client, { items, toParts: (path) => [{ op: 'delete', path }] }, options);
}

/** Reads the holds of keys, the open circuit breakers and the stored usage of rate limits. */
export class ThrottleReader {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #options: RequestOptions | undefined;

  constructor(client: Coordination, layout: Layout, options?: RequestOptions) {
    this.#client = client;
    this.#layout = layout;
    this.#options = options;
  }

  /** Reads the holds of these keys, or of all keys. Some may have ended. */
  async readHolds(keys?: ReadonlySet<string>): Promise<readonly StoredHold[]> {
    const names = keys === undefined ? buckets : [...new Set([...keys].map(bucketOfName))];
    return (await this.#list(this.#layout.holds, names)).flatMap(({ folder, name }) => {
      const hold = parseHoldName(name);
      return hold === undefined || keys?.has(hold.key) === false ? [] : [{ ...hold, path: `${folder}/${name}` }];
    });
  }

  /** Lists the paths of the marks for circuit breakers. */
  async listMarks(): Promise<readonly string[]> {
    const all = await this.#list(this.#layout.holds, buckets);
    return all
      .filter(({ name }) => parseBreakerMark(name) !== undefined)
      .map(({ folder, name }) => `${folder}/${name}`);
  }

  /** Reads the open circuits, sorted by kind and name. */
  async readOpenBreakers(): Promise<readonly OpenBreaker[]> {
    const folder = openBreakersPath(this.#layout);
    const names = await this.#client.getChildren(folder, this.#options).catch(ignoreCodes('no_node'));
    const targets = (names ?? []).toSorted().flatMap((name) => parseBucketId(unescapeName(name)) ?? []);
    const paths = targets.map((target) => openBreakerPath(this.#layout, target));
    return (await readSmall(this.#client, paths, this.#options)).flatMap((result, at) =>
      'data' in result
        ? { ...(targets[at] as BreakerTarget), ...decodeOpenRecord(result.data, result.stat.ctime) }
        : [],
    );
  }

  /** Lists the ids of the token buckets that have a record. */
  async listBuckets(): Promise<readonly string[]> {
    return (await this.#list(this.#layout.throttles, buckets)).map(({ name }) => unescapeName(name));
  }

  /** Reads the usage of token buckets; undefined if a record is missing or damaged. */
  async readUsage(bucketIds: readonly string[]): Promise<readonly (RateUsage | undefined)[]> {
    const paths = bucketIds.map((id) => throttlePath(this.#layout, id));
    const results = await readSmall(this.#client, paths, this.#options);
    return results.map((result) => ('data' in result ? decodeThrottle(result.data, result.stat.mtime) : undefined));
  }

  /** Most folders are empty, and one request can check the stats of all. */
  async #list(parent: string, names: readonly string[]): Promise<readonly { folder: string; name: string }[]> {
    const folders = names.map((name) => `${parent}/${name}`);
    const stats = await readSmall(this.#client, folders, this.#options);
    const paths = folders.filter((_, at) => toZnode(stats[at])?.stat.numChildren);
    const lists = await readParts(
      this.#client,
      { op: 'getChildren', paths, perRequest: LISTS_PER_REQUEST },
      this.#options,
    );
    return lists.flatMap((list, at) => toNames(list).map((name) => ({ folder: paths[at] as string, name })));
  }
}
