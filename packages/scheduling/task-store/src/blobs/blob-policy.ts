import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { configPath, HistoryLayout, INLINE_MAX_KEY, parseInlineMax } from '@reeve/tasks';
import { existAll } from '../reads/read-records.ts';
import type { BlobEndpointOptions } from './blob-endpoint.ts';

const FRESH_MS = 5_000;

interface Settings {
  readonly hasStore: boolean;
  /** Infinite unless `storage/inlineMax` is set. */
  readonly inlineMax: number;
}

/** Reads whether a namespace can use blobs, and from which size it wants to. */
export class BlobPolicy {
  readonly #options: BlobEndpointOptions;
  #known: Settings | undefined;
  #freshUntil = 0;
  #reading: Promise<Settings> | undefined;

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
    return inlineMax === undefined ? unset : { ...unset, inlineMax };
  }
}
