import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { eachLimited, messageOf } from '@reeve/base';
import { quote, usageError } from '@reeve/command/cli-error';
import { requireLocalPath } from '@reeve/command/input/local-path';
import { type BlobBackend, collect, parseS3Location, S3Backend, toUpload } from '@reeve/history/backup';
import { hashBlob } from '@reeve/task-store';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { BackupError } from '../backup-error.ts';
import { DirectoryBackend } from './directory-backend.ts';
import { decodeManifest, encodeManifest, type ListedBackup, type Manifest, sortBackups } from './manifest.ts';

const READS_IN_FLIGHT = 8;
const FASTEST = { level: 1 };

type Folder = 'backups' | 'objects' | 'locks';

export interface RepositoryBackend extends Pick<BlobBackend, 'put' | 'get' | 'delete'> {
  list(folder: string): AsyncIterable<readonly { readonly key: string }[]>;
}

/** Opens a directory or an `s3://` URL, without reading it. @param option names it in messages */
export function openRepository(destination: string, option: string, env = process.env): Repository {
  const text = destination.trim().replace(/^s3:/i, 's3:');
  if (text.startsWith('s3:')) {
    const location = parseS3Location(text, env, option);
    return new Repository(location.name, new S3Backend(location));
  }
  if (text === '' || text === '-' || /^[a-z][a-z\d+.-]+:\/\//i.test(text)) {
    const example = `Example: ${option} /var/backups/reeve, or ${option} s3://bucket/reeve.`;
    throw usageError(
      `${option} must be a directory or an s3:// URL; got ${quote(text.replace(/(?<=:\/\/).*/s, '…'))}`,
      example,
    );
  }
  requireLocalPath(text, `The directory of ${option}`);
  return new Repository(resolve(text), new DirectoryBackend(resolve(text)));
}

/**
 * The backups in one directory or bucket. They share compressed objects, which are named by the hash of their content.
 * Methods throw BackupError. See ADR 75.
 */
export class Repository {
  /** For messages. It holds no credentials. */
  readonly name: string;
  readonly #backend: RepositoryBackend;

  constructor(name: string, backend: RepositoryBackend) {
    this.name = name;
    this.#backend = backend;
  }

  /** Returns the newest first. */
  async listBackups(): Promise<readonly ListedBackup[]> {
    const backups: ListedBackup[] = [];
    await eachLimited(await this.list('backups'), READS_IN_FLIGHT, async (name) => {
      const data = name.endsWith('.json') ? await this.read('backups', name) : undefined;
      if (data !== undefined) backups.push(decodeManifest(name.slice(0, -'.json'.length), data));
    });
    return sortBackups(backups);
  }

  writeManifest(manifest: Manifest): Promise<void> {
    return this.write('backups', `${manifest.id}.json`, encodeManifest(manifest));
  }

  /** Returns the stored size. */
  async writeObject(sha256: string, data: Buffer): Promise<number> {
    const compressed = await promisify(gzip)(data, FASTEST);
    await this.write('objects', sha256, compressed);
    return compressed.length;
  }

  /** Returns the content after checking its hash. */
  async readObject(sha256: string): Promise<Buffer> {
    const compressed = await this.read('objects', sha256);
    if (compressed === undefined) throw this.toDamage(sha256, 'missing');
    const data = await promisify(gunzip)(compressed, { maxOutputLength: VALUE_BYTES_MAX }).catch(() => undefined);
    if (data === undefined || hashBlob(data) !== sha256) throw this.toDamage(sha256, 'corrupt');
    return data;
  }

  toDamage(sha256: string, damage: 'missing' | 'corrupt'): BackupError {
    const advice =
      damage === 'missing'
        ? 'Copy the whole directory or prefix, or use another backup.'
        : 'Use another backup. Delete that file, so that the next backup does not reuse it.';
    return new BackupError({ code: 'backup_damaged', advice }, `objects/${sha256} in ${this.name} is ${damage}`);
  }

  list(folder: Folder): Promise<Set<string>> {
    return this.#call('list', async () => {
      const names = new Set<string>();
      // A copy, because a slice would keep the text of the whole listing in memory.
      for await (const page of this.#backend.list(folder))
        for (const { key } of page) names.add(Buffer.from(key).toString('utf8', folder.length + 1));
      return names;
    });
  }

  read(folder: Folder, name: string): Promise<Buffer | undefined> {
    return this.#call('read', async () => {
      const content = await this.#backend.get(`${folder}/${name}`);
      return content && collect(content.chunks);
    });
  }

  write(folder: Folder, name: string, data: Buffer): Promise<void> {
    return this.#call('write to', () => this.#backend.put(`${folder}/${name}`, toUpload(data)));
  }

  delete(folder: Folder, name: string): Promise<void> {
    return this.#call('delete in', () => this.#backend.delete(`${folder}/${name}`));
  }

  async #call<T>(action: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (cause) {
      const advice = this.name.startsWith('s3:')
        ? 'Check the bucket, region, endpoint and credentials. Backups need s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket.'
        : 'Check the directory, its permissions and its free space.';
      const message = `Cannot ${action} ${this.name}: ${messageOf(cause)}`;
      throw new BackupError({ code: 'backup_destination_failed', advice }, message, { cause });
    }
  }
}
