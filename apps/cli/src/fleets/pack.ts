import { createHash } from 'node:crypto';
import { createReadStream, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '@reeve/base';
import type { ReadEntry } from 'tar';
import { usageError } from '../cli-error.ts';
import { parseRequirements, type ReleaseRequirements } from './release-dependencies.ts';

const MANIFEST = 'package.json';

/** An archive that is ready to be shipped. */
export interface PackedRelease {
  readonly file: string;
  /** Its SHA-256. */
  readonly digest: string;
  readonly bytes: number;
  /** What its `package.json` asks of hosts, where it has one. */
  readonly needs?: ReleaseRequirements | undefined;
  /** Removes what was made for it. */
  remove(): void;
}

/**
 * Packs a folder; a `.tar.gz` is taken as it is. The same files give the same archive, whenever and by whom they were
 * written.
 *
 * @param handlers the files that must be in it
 */
export async function packRelease(place: string, handlers: readonly string[] = []): Promise<PackedRelease> {
  if (!existsSync(place)) throw usageError(`the release ${place} is not there`, 'Build it first.');
  if (!statSync(place).isDirectory()) {
    const { files, manifest } = await lookInto(place);
    requireFiles(place, { handlers, files });
    return { ...(await described(place, () => undefined)), needs: parseRequirements(manifest) };
  }
  const directory = mkdtempSync(join(tmpdir(), 'reeve-release-'));
  const remove = () => rmSync(directory, { recursive: true, force: true });
  try {
    const { create } = await import('tar');
    const file = join(directory, 'release.tar.gz');
    const files = filesIn(place);
    if (files.length === 0) throw usageError(`the release ${place} is empty`);
    requireFiles(place, { handlers, files });
    const same = { portable: true, noDirRecurse: true, mtime: new Date(0), gzip: { level: 6 } };
    await create({ ...same, file, cwd: place }, [...files]);
    const manifest = files.includes(MANIFEST) ? readFileSync(join(place, MANIFEST), 'utf8') : '';
    return { ...(await described(file, remove)), needs: parseRequirements(manifest) };
  } catch (error) {
    remove();
    throw error;
  }
}

/** Otherwise each worker would find out for itself. */
function requireFiles(
  place: string,
  { handlers, files }: { readonly handlers: readonly string[]; readonly files: readonly string[] },
): void {
  const names = new Set(files.map((file) => posix.normalize(file)));
  const missing = handlers.find((file) => !names.has(posix.normalize(file)));
  if (missing === undefined) return;
  const elsewhere = files.find((file) => posix.basename(file) === posix.basename(missing));
  const advice = elsewhere === undefined ? undefined : `Perhaps you mean ${posix.normalize(elsewhere)}.`;
  throw usageError(`the release ${place} has no file ${missing}`, advice);
}

/** The files of an archive, and the text of its `package.json`. */
async function lookInto(file: string): Promise<{ readonly files: readonly string[]; readonly manifest: string }> {
  const { list } = await import('tar');
  const files: string[] = [];
  const manifest: Buffer[] = [];
  const onReadEntry = (entry: ReadEntry) => {
    files.push(entry.path);
    if (posix.normalize(entry.path) === MANIFEST) entry.on('data', (chunk: Buffer) => manifest.push(chunk));
  };
  try {
    await list({ file, strict: true, onReadEntry });
  } catch (error) {
    throw usageError(`the release ${file} is no folder and no .tar.gz: ${messageOf(error)}`);
  }
  return { files, manifest: Buffer.concat(manifest).toString() };
}

async function described(file: string, remove: () => void): Promise<PackedRelease> {
  const hash = createHash('sha256');
  try {
    await pipeline(createReadStream(file), hash);
  } catch (error) {
    throw usageError(`cannot read ${file}: ${messageOf(error)}`);
  }
  return { file, digest: hash.digest('hex'), bytes: statSync(file).size, remove };
}

/** All files and links below a folder, in the order of their names. */
function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .toSorted();
}
