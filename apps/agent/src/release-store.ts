import { createHash } from 'node:crypto';
import { createWriteStream, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Readable, Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '@reeve/base';
import { PRIVATE_DIRECTORY, PRIVATE_FILE } from '@reeve/base/private-files';
import { setTimeout, timeoutSignal } from '@reeve/base/timers';
import type { ClientTls } from '@reeve/client';
import { fetchFromHost } from '@reeve/task-store/fleets';
import { AgentError } from './agent-error.ts';
import { unpack } from './unpack.ts';

/** Maximum size of a compressed release. */
const ARCHIVE_BYTES_MAX = 512 * 1024 * 1024;
/** The number of unused releases to keep. */
const UNUSED_MAX = 3;
/** Timeouts for the response headers and for the whole download. */
const ANSWER_MS_MAX = 5_000;
const FETCH_MS_MAX = 5 * 60_000;

/** Where to download a release from. */
export interface ReleaseSources {
  /** Addresses of other agents. */
  readonly peers: readonly string[];
  /** The bearer token for other agents. */
  readonly token: string;
  readonly tls?: ClientTls | undefined;
  readonly url?: string | undefined;
}

/** The releases on this host. Each is an archive and a directory, named after the archive's SHA-256. */
export class ReleaseStore {
  readonly #directory: string;
  readonly #inFlight = new Map<string, Promise<string>>();

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, PRIVATE_DIRECTORY);
  }

  has(digest: string): boolean {
    return existsSync(this.archivePath(digest));
  }

  archivePath(digest: string): string {
    return join(this.#directory, `${digest}.tar.gz`);
  }

  /** Returns the directory of a release, downloading and unpacking it if needed. */
  releaseDirectory(digest: string, sources: ReleaseSources): Promise<string> {
    const get = () => this.#get(digest, sources).finally(() => this.#inFlight.delete(digest));
    return this.#inFlight.getOrInsertComputed(digest, get);
  }

  /** Stores an archive after verifying its digest. */
  async store(digest: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
    const temporary = `${this.archivePath(digest)}.${process.hrtime.bigint()}`;
    const hash = createHash('sha256');
    let bytes = 0;
    const checked = new Transform({
      transform(chunk: Buffer, _encoding, done) {
        hash.update(chunk);
        bytes += chunk.length;
        done(bytes > ARCHIVE_BYTES_MAX ? rejection(digest, 'it is larger than 512 MiB') : null, chunk);
      },
    });
    try {
      await pipeline(archive, checked, createWriteStream(temporary, { ...PRIVATE_FILE, flush: true }));
      if (hash.digest('hex') !== digest) throw rejection(digest, 'its SHA-256 does not match');
      renameSync(temporary, this.archivePath(digest));
    } finally {
      rmSync(temporary, { force: true });
    }
  }

  /** Deletes unused releases, except the newest few, which make a rollback fast. */
  prune(inUse: ReadonlySet<string>): void {
    const archives = readdirSync(this.#directory).filter((name) => name.endsWith('.tar.gz'));
    const idle = archives.map((name) => name.slice(0, -'.tar.gz'.length)).filter((digest) => !inUse.has(digest));
    const age = (digest: string) => Date.now() - statSync(this.archivePath(digest)).mtimeMs;
    for (const digest of idle.toSorted((a, b) => age(a) - age(b)).slice(UNUSED_MAX)) {
      if (this.#inFlight.has(digest)) continue;
      rmSync(this.archivePath(digest), { force: true });
      rmSync(join(this.#directory, digest), { recursive: true, force: true });
    }
  }

  async #get(digest: string, sources: ReleaseSources): Promise<string> {
    const directory = join(this.#directory, digest);
    if (existsSync(directory)) return directory;
    if (!this.has(digest)) await this.#fetch(digest, sources);
    try {
      await unpack(this.archivePath(digest), directory);
    } catch (error) {
      throw rejection(digest, messageOf(error));
    }
    return directory;
  }

  /** Tries each source in turn, so that one stalled or broken source does not block the others. */
  async #fetch(digest: string, { peers, token, tls, url }: ReleaseSources): Promise<void> {
    const sources = peers.map((peer) => ({
      address: peer,
      get: (signal: AbortSignal) => fetchFromHost(`${peer}/releases/${digest}`, { token, tls, signal }),
    }));
    if (url !== undefined) sources.push({ address: url, get: (signal) => fetch(url, { signal }) });
    const problems: string[] = [];
    for (const { address, get } of sources) {
      try {
        const archive = await download(get);
        if (archive !== undefined) return await this.store(digest, archive);
      } catch (error) {
        problems.push(`\n${new URL(address).host}: ${messageOf(error)}`);
      }
    }
    const message = `Release ${digest.slice(0, 12)} is not available from any other host${problems.join('')}`;
    throw new AgentError({ code: 'release_missing', release: digest }, message);
  }
}

/** Returns the response body, or undefined for an error status. */
async function download(get: (signal: AbortSignal) => Promise<Response>): Promise<Readable | undefined> {
  const headersTimeout = new AbortController();
  const timer = setTimeout(() => headersTimeout.abort(new DOMException('no response', 'TimeoutError')), ANSWER_MS_MAX);
  const signal = AbortSignal.any([headersTimeout.signal, timeoutSignal(FETCH_MS_MAX)]);
  const answer = await get(signal).finally(() => clearTimeout(timer));
  if (answer.ok && answer.body !== null) {
    return Readable.fromWeb(answer.body as Parameters<typeof Readable.fromWeb>[0]);
  }
  await answer.body?.cancel();
  return undefined;
}

function rejection(release: string, reason: string): AgentError {
  return new AgentError(
    { code: 'release_refused', release, reason },
    `Rejected release ${release.slice(0, 12)}: ${reason}`,
  );
}
