import { createHash } from 'node:crypto';
import { messageOf } from '@reeve/base';
import type { ClientTls } from '@reeve/client';
import type { Context } from '@reeve/command/context';
import { clientTls } from '@reeve/command/input/tls-files';
import { findRevision, latestRevision, listNeededRevisions } from '@reeve/fleets';
import { TRANSFER_MS_MAX, TransferDeadline, toUnavailableError } from '@reeve/task-store';
import type { StoredFleet } from '@reeve/task-store/fleets';
import { fetchFromHost } from '@reeve/task-store/fleets';
import { BackupError } from '../backup-error.ts';
import type { Manifest, StoredFile } from '../repository/manifest.ts';
import { FileWriter, type ObjectWriter } from '../repository/stored-files.ts';
import type { NamespaceSource } from './namespace-source.ts';

const SILENCE_MS_MAX = 15_000;

export interface WantedRelease {
  readonly digest: string;
  readonly fleet: string;
  /** False if only a manual rollback would need it, or agents can download it from its URL. */
  readonly isRequired: boolean;
}

/** Lists the release of every revision. Agents delete those that no worker, automatic rollback or pinned task needs. */
export function listReleases(fleets: readonly Omit<StoredFleet, 'version'>[]): readonly WantedRelease[] {
  return fleets.flatMap(({ name: fleet, record, state }) => {
    const revisions = [latestRevision(record).revision, state.good ?? [], listNeededRevisions(state)].flat();
    const needed = revisions.map((revision) => findRevision(record, revision)?.spec.release);
    return record.revisions.flatMap(({ spec: { release: digest, url } }) =>
      digest === undefined ? [] : [{ digest, fleet, isRequired: url === undefined && needed.includes(digest) }],
    );
  });
}

/** Copies the releases of one backup from whichever agent has them, unless an earlier backup has. */
export class ReleaseCopier {
  readonly #objects: ObjectWriter;
  readonly #signal: AbortSignal;
  readonly #tls: ClientTls | undefined;
  readonly #stored: Map<string, StoredFile>;
  readonly #included = new Map<string, StoredFile>();
  /** The namespaces that have each release. */
  readonly #owners = new Map<string, Set<string>>();
  readonly #problems = new Map<string, string>();
  /** The agents that have failed, with the reason. A silent one would otherwise cost its timeout for each release. */
  readonly #failed = new Map<string, string>();

  /** @param stored the releases that the repository has, by digest. New ones are added. */
  constructor(
    objects: ObjectWriter,
    stored: Map<string, StoredFile>,
    { signal, settings }: Pick<Context, 'signal' | 'settings'>,
  ) {
    this.#objects = objects;
    this.#stored = stored;
    this.#signal = signal;
    this.#tls = clientTls(settings.tls).tls;
  }

  get releases(): Manifest['releases'] {
    return [...this.#included].map(([digest, archive]) => ({
      digest,
      archive,
      namespaces: [...(this.#owners.get(digest) ?? [])],
    }));
  }

  get problems(): readonly string[] {
    return [...this.#problems].flatMap(([digest, problem]) => (this.#included.has(digest) ? [] : [problem]));
  }

  async copy(
    { digest, fleet, isRequired }: WantedRelease,
    { namespace, source }: { readonly namespace: string; readonly source: Pick<NamespaceSource, 'listAgents'> },
  ): Promise<void> {
    this.#owners.set(digest, (this.#owners.get(digest) ?? new Set<string>()).add(namespace));
    const reasons: string[] = [];
    const archive = this.#stored.get(digest) ?? (await this.#fetch(digest, await source.listAgents(), reasons));
    if (archive !== undefined) {
      this.#stored.set(digest, archive);
      this.#included.set(digest, archive);
    } else if (isRequired) {
      const reason = ['no reachable agent has it', ...reasons.slice(0, 3)].join('; ');
      this.#problems.set(digest, `It lacks release ${digest.slice(0, 12)} of fleet ${fleet}: ${reason}`);
    }
  }

  async #fetch(
    digest: string,
    { addresses, token }: Awaited<ReturnType<NamespaceSource['listAgents']>>,
    reasons: string[],
  ): Promise<StoredFile | undefined> {
    for (const address of addresses) {
      try {
        const isUsable = !this.#failed.has(address);
        const archive = isUsable ? await this.#download(`${address}/releases/${digest}`, token) : undefined;
        if (archive?.digest === digest) return archive.file;
        if (archive !== undefined) reasons.push(`${address}: its copy is corrupt`);
      } catch (error) {
        this.#signal.throwIfAborted();
        if (error instanceof BackupError) throw error;
        this.#failed.set(address, messageOf(error instanceof Error ? (error.cause ?? error) : error));
      }
      if (this.#failed.has(address)) reasons.push(`${address}: ${this.#failed.get(address)}`);
    }
    return undefined;
  }

  async #download(url: string, token: string): Promise<{ digest: string; file: StoredFile } | undefined> {
    const deadline = new TransferDeadline(this.#signal);
    const expectWithin = (ms: number) =>
      deadline.expectProgress(ms, () => toUnavailableError(`no response within ${ms} ms`));
    try {
      expectWithin(SILENCE_MS_MAX);
      const response = await fetchFromHost(url, { token, tls: this.#tls, signal: deadline.signal });
      if (response.status === 404) return void (await response.body?.cancel());
      if (!response.ok || response.body === null) throw toUnavailableError(`status ${response.status}`);
      const [hash, writer] = [createHash('sha256'), new FileWriter(this.#objects)];
      for await (const chunk of response.body) {
        hash.update(chunk);
        // Lift the limit on the agent's silence during the write, because the repository has its own timeouts.
        expectWithin(TRANSFER_MS_MAX);
        await writer.write(Buffer.from(chunk));
        expectWithin(SILENCE_MS_MAX);
      }
      return { digest: hash.digest('hex'), file: await writer.finish() };
    } finally {
      deadline.dispose();
    }
  }
}
