import { eachLimited, messageOf } from '@reeve/base';
import { count } from '@reeve/command/output/format';
import type { BlobReference } from '@reeve/tasks';
import type { BlobLine, Manifest } from '../repository/manifest.ts';
import { FileWriter, type ObjectWriter } from '../repository/stored-files.ts';
import { copyUntilStable } from './copy-until-stable.ts';
import type { NamespaceSource } from './namespace-source.ts';

/** Each holds one value in memory, and its compressed form. */
const COPIES_IN_FLIGHT = 4;

export interface BlobOrigin extends Pick<BlobLine, 'namespace' | 'use'> {
  readonly source: Pick<NamespaceSource, 'downloadBlob'>;
}

/** Copies the blobs that the repository lacks, and writes the index of one backup. Calls must not overlap. */
export class BlobCopier {
  /** The blobs of the snapshot's tasks that the cluster no longer has. */
  readonly deletedLive = new Set<string>();
  readonly #objects: ObjectWriter;
  readonly #signal: AbortSignal;
  readonly #index: FileWriter;
  readonly #live = new Set<string>();
  readonly #totals = { count: 0, bytes: 0, deleted: 0, missing: 0 };
  /** The namespaces whose blob store has failed. Their remaining blobs are not tried. */
  readonly #unreachable = new Set<string>();
  #reason: string | undefined;

  constructor(objects: ObjectWriter, signal: AbortSignal) {
    this.#objects = objects;
    this.#signal = signal;
    this.#index = new FileWriter(objects);
  }

  get problems(): readonly string[] {
    const { missing } = this.#totals;
    return missing === 0 ? [] : [`It lacks ${count(missing, 'large value')}: ${this.#reason}`];
  }

  /** Pass the blobs of live tasks first. */
  async copy(blobs: readonly BlobReference[], origin: BlobOrigin): Promise<void> {
    await this.#record(await this.#download(blobs, origin));
  }

  /** Reads a page and copies its blobs. If one was deleted in between, it reads the page again. Returns the last page. */
  async copyPage<Page extends { readonly blobs: readonly BlobReference[] }>(
    read: () => Promise<Page>,
    origin: BlobOrigin,
  ): Promise<Page> {
    const last = await copyUntilStable(async () => {
      const page = await read();
      const lines = await this.#download(page.blobs, origin);
      return { page, lines, gaps: lines.filter(({ absent }) => absent === 'deleted').map(({ id }) => id) };
    });
    await this.#record(last.lines);
    return last.page;
  }

  async finish(): Promise<Manifest['blobs']> {
    const { missing: _, ...totals } = this.#totals;
    return { ...totals, index: await this.#index.finish() };
  }

  async #download(blobs: readonly BlobReference[], origin: BlobOrigin): Promise<readonly BlobLine[]> {
    const { namespace, use } = origin;
    const fresh = new Map(
      blobs.filter(({ id }) => !this.#live.has(toKey(namespace, id))).map((blob) => [blob.id, blob]),
    );
    const absences = new Map<string, BlobLine['absent']>();
    await eachLimited(fresh.values(), COPIES_IN_FLIGHT, async (blob) => {
      absences.set(blob.id, await this.#copyOne(blob, origin));
    });
    return [...fresh.values()].map(({ id, bytes, sha256 }) => ({
      namespace,
      id,
      bytes,
      sha256,
      use,
      absent: absences.get(id),
    }));
  }

  async #record(lines: readonly BlobLine[]): Promise<void> {
    for (const line of lines) {
      const { namespace, id, bytes, use, absent } = line;
      if (use === 'live') this.#live.add(toKey(namespace, id));
      if (use === 'live' && absent === 'deleted') this.deletedLive.add(toKey(namespace, id));
      this.#totals[absent ?? 'count'] += 1;
      if (absent === undefined) this.#totals.bytes += bytes;
      await this.#index.writeLine(line);
    }
  }

  async #copyOne(blob: BlobReference, { namespace, source }: BlobOrigin): Promise<BlobLine['absent']> {
    if (this.#objects.has(blob.sha256)) return undefined;
    if (this.#unreachable.has(namespace)) return 'missing';
    const data = await source.downloadBlob(blob).catch((error: unknown) => {
      this.#signal.throwIfAborted();
      this.#unreachable.add(namespace);
      this.#reason ??= messageOf(error);
      return 'unreachable' as const;
    });
    if (data === 'deleted') return data;
    if (data === 'lost') this.#reason ??= `the blob store has lost ${blob.id}; see "reeve history verify"`;
    if (typeof data === 'string') return 'missing';
    await this.#objects.add(data, blob.sha256);
    return undefined;
  }
}

function toKey(namespace: string, id: string): string {
  return `${namespace}/${id}`;
}
