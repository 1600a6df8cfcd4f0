import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import {
  configPath,
  decodePrimary,
  decodeWorker,
  HistoryLayout,
  hasFeature,
  INLINE_MAX_KEY,
  offers,
  parseInlineMax,
  type TaskId,
  toRequirements,
  type WorkerRecord,
} from '@reeve/tasks';
import { listFolders } from '../journal-folders.ts';
import { existAll, readAll, toRecordResult, toSpecResult } from '../read-records.ts';
import type { BlobEndpointOptions } from './blob-endpoint.ts';

const FRESH_MS = 5_000;

interface Settings {
  readonly hasStore: boolean;
  /** Infinite unless `storage/inlineMax` is set and every master and worker can read blobs. */
  readonly inlineMax: number;
}

/** Reads whether a namespace can use blobs, and from which size it wants to. */
export class BlobPolicy {
  readonly #options: BlobEndpointOptions;
  #known: Settings | undefined;
  #freshUntil = 0;
  #reading: Promise<Settings> | undefined;
  /** The workers that can read blobs. Their records need no second read. */
  #capable: ReadonlySet<string> = new Set();

  constructor(options: BlobEndpointOptions) {
    this.#options = options;
  }

  /** Returns the settings that were read last, and refreshes old ones in the background. */
  peek(): Settings | undefined {
    if (this.#known !== undefined && performance.now() >= this.#freshUntil) this.read().catch(() => {});
    return this.#known;
  }

  read(): Promise<Settings> {
    this.#freshUntil = performance.now() + FRESH_MS;
    this.#reading ??= this.#options
      .run(async (client) => {
        this.#known = await this.#readSettings(client);
        return this.#known;
      })
      .finally(() => {
        this.#reading = undefined;
      });
    return this.#reading;
  }

  /** Returns the id of a worker that could get the task, and cannot read blobs. */
  findOldWorker(taskId: TaskId): Promise<string | undefined> {
    return this.#options.run(async (client) => {
      const old = await this.#readOldWorkers(client);
      if (old.size === 0) return undefined;
      const spec = toSpecResult((await readAll(client, [this.#options.layout.task(taskId)]))[0]);
      return [...old].find(([, record]) => spec.kind === 'found' && offers(record, toRequirements(spec.value)))?.[0];
    });
  }

  async #readSettings(client: Coordination): Promise<Settings> {
    const { root, blobs } = this.#options.layout;
    const [, found] = await Promise.all([
      client.sync(root),
      existAll(client, [blobs, new HistoryLayout(root).servers]),
    ]);
    const unset = { hasStore: !found.includes(false), inlineMax: Number.POSITIVE_INFINITY };
    if (!unset.hasStore) return unset;
    const { ConfigReader } = await import('@reeve/configuration');
    const values = await new ConfigReader(client, { path: configPath(root) })
      .read(INLINE_MAX_KEY)
      .catch(ignoreCodes('key_unknown'));
    const inlineMax = parseInlineMax(values?.[0]?.value);
    return inlineMax === undefined || (await this.#hasOldProcess(client)) ? unset : { ...unset, inlineMax };
  }

  async #hasOldProcess(client: Coordination): Promise<boolean> {
    const { masters } = this.#options.layout;
    const [names = []] = await listFolders(client, [masters]);
    const hasOldMaster = (
      await readAll(
        client,
        names.map((name) => `${masters}/${name}`),
      )
    )
      .map((result) => toRecordResult('primary', result, decodePrimary))
      .some((record) => record.kind === 'found' && !hasFeature(record.value, 'blobs'));
    return hasOldMaster || (await this.#readOldWorkers(client)).size > 0;
  }

  async #readOldWorkers(client: Coordination): Promise<ReadonlyMap<string, WorkerRecord>> {
    const { layout } = this.#options;
    const [ids = []] = await listFolders(client, [layout.workers]);
    const unknown = ids.filter((id) => !this.#capable.has(id));
    const results = await readAll(
      client,
      unknown.map((id) => layout.worker(id)),
    );
    const old = new Map<string, WorkerRecord>();
    for (const [at, id] of unknown.entries()) {
      const record = toRecordResult('worker', results[at], decodeWorker);
      if (record.kind === 'found' && !hasFeature(record.value, 'blobs')) old.set(id, record.value);
    }
    this.#capable = new Set(ids.filter((id) => !old.has(id)));
    return old;
  }
}
