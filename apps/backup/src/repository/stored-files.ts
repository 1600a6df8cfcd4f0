import { hashBlob } from '@reeve/task-store';
import { type BlobLine, blobLineSchema, listFiles, type Manifest, type StoredFile } from './manifest.ts';
import type { Repository } from './repository.ts';

const PART_BYTES = 8 * 1024 * 1024;
const LINE_FEED = 10;

/** Adds objects to a repository, unless it has them. The caller must hold a backup lock, so that they stay. */
export class ObjectWriter {
  /** The compressed size of the new objects. */
  copiedBytes = 0;
  readonly #repository: Repository;
  readonly #stored: Set<string>;

  private constructor(repository: Repository, stored: Set<string>) {
    this.#repository = repository;
    this.#stored = stored;
  }

  static async open(repository: Repository): Promise<ObjectWriter> {
    return new ObjectWriter(repository, await repository.list('objects'));
  }

  has(sha256: string): boolean {
    return this.#stored.has(sha256);
  }

  async add(data: Buffer, sha256 = hashBlob(data)): Promise<string> {
    if (this.has(sha256)) return sha256;
    const bytes = await this.#repository.writeObject(sha256, data);
    this.copiedBytes += bytes;
    this.#stored.add(sha256);
    return sha256;
  }
}

/** Cuts a stream into objects, and holds only one of them in memory. Calls must not overlap. */
export class FileWriter {
  readonly #objects: ObjectWriter;
  readonly #parts: string[] = [];
  #held: Buffer[] = [];
  #heldBytes = 0;
  #bytes = 0;

  constructor(objects: ObjectWriter) {
    this.#objects = objects;
  }

  async write(data: Buffer): Promise<void> {
    for (let rest = data; rest.length > 0;) {
      const some = rest.subarray(0, PART_BYTES - this.#heldBytes);
      rest = rest.subarray(some.length);
      this.#held.push(some);
      this.#heldBytes += some.length;
      if (this.#heldBytes === PART_BYTES) await this.cut();
    }
  }

  writeLine(value: object): Promise<void> {
    return this.write(Buffer.from(`${JSON.stringify(value)}\n`));
  }

  /** Ends the current object. Cuts that depend on the content let the next backup reuse the unchanged parts. */
  async cut(): Promise<void> {
    if (this.#heldBytes === 0) return;
    const data = Buffer.concat(this.#held);
    [this.#held, this.#heldBytes] = [[], 0];
    this.#parts.push(await this.#objects.add(data));
    this.#bytes += data.length;
  }

  async finish(): Promise<StoredFile> {
    await this.cut();
    return { bytes: this.#bytes, parts: this.#parts };
  }
}

export async function* readFile(repository: Repository, { parts }: StoredFile): AsyncIterable<Buffer> {
  for (const sha256 of parts) yield await repository.readObject(sha256);
}

/** Parses JSON lines, and yields them in pages of a bounded count and about a bounded size. */
export async function* readLines(chunks: AsyncIterable<Buffer>, countMax: number): AsyncIterable<readonly unknown[]> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const page: unknown[] = [];
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    for (let end = rest.indexOf(LINE_FEED); end >= 0; end = rest.indexOf(LINE_FEED)) {
      page.push(JSON.parse(rest.toString('utf8', 0, end)));
      rest = rest.subarray(end + 1);
      if (page.length === countMax) yield page.splice(0);
    }
    if (page.length > 0) yield page;
  }
}

export async function* readBlobIndex(repository: Repository, manifest: Manifest): AsyncIterable<readonly BlobLine[]> {
  for await (const page of readLines(readFile(repository, manifest.blobs.index), 200))
    yield page.map((line) => blobLineSchema.parse(line));
}

/** Lists every object that a backup consists of. */
export async function listObjects(repository: Repository, manifest: Manifest): Promise<ReadonlySet<string>> {
  const objects = new Set(listFiles(manifest).flatMap(({ parts }) => parts));
  for await (const page of readBlobIndex(repository, manifest))
    for (const { sha256, absent } of page) if (absent === undefined) objects.add(sha256);
  return objects;
}
