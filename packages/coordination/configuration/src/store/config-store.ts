import { randomUUID } from 'node:crypto';
import { codeOf, ignoreCodes, invariant } from '@reeve/base';
import {
  ClientError,
  type Coordination,
  type ReadPart,
  type ReadResult,
  readMany,
  type TransactionPart,
} from '@reeve/client';
import { ensurePath, raceWithAbort, retrying, retryOrAbort, toAbortSignal, type WaitOptions } from '@reeve/recipes';
import { configError } from '../config-error.ts';
import { decode, encode, type RevisionRecord, type StoredRecord } from '../model/records.ts';
import { ConfigLayout } from './config-layout.ts';

/** Number of recent change ids retained, so that a change whose response was lost is not applied twice. */
const RECENT_MAX = 32;
/** Maximum transaction size, safely below the server's 1 MB request limit. */
const TRANSACTION_BYTES_MAX = 960 * 1024;
/** A transaction that conflicts this many times at the same revision fails permanently. */
const CONFLICTS_MAX = 3;

/** The end of each client's latest change. Concurrent changes all conflict, so n of them would take n² transactions. */
const lastChanges = new WeakMap<Coordination, Promise<unknown>>();

/** Builds the operations of a change for the given revision. Called again after a conflict. */
export type BuildChange = (revision: number) => Promise<readonly TransactionPart[]>;

/** Reads and writes the znodes of a configuration. Changes are serialized and applied exactly once. */
export class ConfigStore {
  readonly layout: ConfigLayout;
  readonly #client: Coordination;

  constructor(client: Coordination, layout: ConfigLayout) {
    this.#client = client;
    this.layout = layout;
  }

  /** Reads znodes in batches. Missing znodes yield `undefined`. */
  async read(paths: readonly string[]): Promise<readonly (StoredRecord | undefined)[]> {
    const [znodes] = await this.readThenList(paths, []);
    return znodes;
  }

  /** Reads the children of the folders. Skips those that are deleted meanwhile. */
  async readChildren(folders: readonly string[]): Promise<readonly StoredRecord[]> {
    const names = await this.list(folders);
    const znodes = await this.read(folders.flatMap((folder, i) => (names[i] ?? []).map((name) => `${folder}/${name}`)));
    return znodes.filter((znode) => znode !== undefined);
  }

  /** Lists the children of znodes in batches. Missing znodes yield an empty list. */
  async list(paths: readonly string[]): Promise<readonly (readonly string[])[]> {
    const [, names] = await this.readThenList([], paths);
    return names;
  }

  /** Like `read` and then `list`, in this order but without a round trip between them. */
  async readThenList(
    paths: readonly string[],
    folders: readonly string[],
  ): Promise<readonly [readonly (StoredRecord | undefined)[], readonly (readonly string[])[]]> {
    const results = await this.#readAll([
      ...paths.map((path): ReadPart => ({ op: 'getData', path })),
      ...folders.map((path): ReadPart => ({ op: 'getChildren', path })),
    ]);
    return [
      results
        .slice(0, paths.length)
        .map((result, i) => ('data' in result ? { ...result, path: paths[i] as string } : undefined)),
      results.slice(paths.length).map((result) => ('children' in result ? result.children : [])),
    ];
  }

  /**
   * Retries `step` on transient errors until it succeeds, is aborted or times out. Syncs first, so that the read reflects
   * all acknowledged writes.
   */
  async reading<T>(wait: WaitOptions, step: () => Promise<T>): Promise<T> {
    return retryOrAbort({ client: this.#client, path: this.layout.root, stopped: toAbortSignal(wait) }, async () => {
      await this.#client.sync(this.layout.root);
      return step();
    });
  }

  /**
   * Commits a change atomically and returns its revision. Retries after connection loss or a conflict. A commit whose
   * response was lost is recognized by its id and not repeated. A client's changes are made in the order of the calls.
   */
  async change(build: BuildChange, wait: WaitOptions): Promise<number> {
    const stopped = toAbortSignal(wait);
    const earlier = lastChanges.get(this.#client) ?? Promise.resolve();
    const changed = earlier.then(() => this.#changeUntil(stopped, build));
    lastChanges.set(this.#client, Promise.allSettled([changed]));
    return await raceWithAbort(stopped, this.layout.root, changed);
  }

  #changeUntil(stopped: AbortSignal, build: BuildChange): Promise<number> {
    const id = randomUUID().slice(0, 13);
    const refusals = { revision: -1, count: 0 };
    return retrying({ client: this.#client, path: this.layout.root, stopped }, async () => {
      for (;;) {
        // Sync so that the change is based on all acknowledged writes, including those made through other servers.
        await this.#client.sync(this.layout.root);
        const found = await this.#revision();
        const made = found.record.recent.find((change) => change.id === id);
        if (made !== undefined) return made.revision;
        const revision = found.record.revision + 1;
        try {
          const parts = await build(revision);
          // The caller has been told that the change failed, and may have made a newer one.
          stopped.throwIfAborted();
          await this.#commit(found, { id, revision }, parts);
          return revision;
        } catch (error) {
          if (!isConflict(error) || isPermanent(refusals, revision)) throw error;
        }
      }
    });
  }

  async #commit(found: StoredRevision, change: Change, parts: readonly TransactionPart[]): Promise<void> {
    const recent = [change, ...found.record.recent].slice(0, RECENT_MAX);
    const data = encode({ revision: change.revision, recent } satisfies RevisionRecord);
    const all = [{ op: 'setData', path: this.layout.revision, data, version: found.version } as const, ...parts];
    const bytes = all.reduce((sum, part) => sum + estimateBytes(part), 0);
    if (bytes > TRANSACTION_BYTES_MAX) {
      throw configError({ code: 'too_large', bytes, bytesMax: TRANSACTION_BYTES_MAX });
    }
    await this.#client.multi(all);
  }

  /** The znode version of the revision, which every change raises. */
  async readVersion(): Promise<number> {
    return ((await this.#client.exists(this.layout.revision)) ?? (await this.#revision())).version;
  }

  async #revision(): Promise<StoredRevision> {
    const { revision: path } = this.layout;
    const znode = await this.#client.getData(path).catch(ignoreCodes('no_node'));
    if (znode !== undefined)
      return { record: decode({ ...znode, path }, ['revision', 'recent']), version: znode.stat.version };
    await this.#initialise();
    return this.#revision();
  }

  async #initialise(): Promise<void> {
    const { root, revision, scopes, history, schemas, followers } = this.layout;
    for (const folder of [root, scopes, history, schemas, followers]) await ensurePath(this.#client, folder);
    try {
      await this.#client.create(revision, encode({ revision: 0, recent: [] } satisfies RevisionRecord));
    } catch (error) {
      if (codeOf(error) !== 'node_exists') throw error;
      await this.#client.sync(root);
    }
  }

  async #readAll(parts: readonly ReadPart[]): Promise<readonly ReadResult[]> {
    const results = await readMany(this.#client, parts);
    for (const [i, result] of results.entries()) {
      if (result.ok || result.code === 'no_node') continue;
      throw configError({ code: 'record_unreadable', path: parts[i]?.path ?? '', reason: result.code });
    }
    invariant(results.length === parts.length, 'multiRead must return one result per operation');
    return results;
  }
}

interface Change {
  readonly id: string;
  readonly revision: number;
}

interface StoredRevision {
  readonly record: RevisionRecord;
  /** The znode version. */
  readonly version: number;
}

/** Error codes that mean the transaction was based on stale state. */
const refusals: ReadonlySet<string | undefined> = new Set(['bad_version', 'no_node', 'node_exists', 'not_empty']);

function isConflict(error: unknown): boolean {
  return error instanceof ClientError && refusals.has(error.code);
}

function isPermanent(seen: { revision: number; count: number }, revision: number): boolean {
  seen.count = seen.revision === revision ? seen.count + 1 : 1;
  seen.revision = revision;
  return seen.count >= CONFLICTS_MAX;
}

/** Estimates the encoded size of an operation. */
function estimateBytes(part: TransactionPart): number {
  const data = 'data' in part ? (part.data?.length ?? 0) : 0;
  return part.path.length + data + 64;
}

/** Returns the znode version of a configuration's revision, so that a transaction can check that no key has changed. */
export function readRevisionVersion(client: Coordination, path: string): Promise<number> {
  return new ConfigStore(client, new ConfigLayout(path)).readVersion();
}
