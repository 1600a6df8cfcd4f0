import { createHash } from 'node:crypto';
import { createReadStream, existsSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { ReleaseCheck } from '@reeve/agent/unpack';
import { CodedError, formatNames, messageOf } from '@reeve/base';
import { refusal, usageError } from '@reeve/command/cli-error';
import { create, list, type ReadEntry } from 'tar';
import { parseRequirements, type ReleaseRequirements } from './release-dependencies.ts';
import { findLikelySecrets, IGNORE_FILE, listReleaseFiles } from './release-files.ts';

const MANIFEST = 'package.json';

/** Names that tar would read as another archive to include (`@name`) or as a Windows path. */
const AMBIGUOUS_NAME = /^(@|\\|[a-z]:)/i;

/** What a release contains, for the operator to review before it is uploaded. */
export interface ReleaseSummary {
  /** The SHA-256 of the archive. */
  readonly digest: string;
  readonly files: number;
  /** The size of the archive. */
  readonly bytes: number;
  readonly unpackedBytes: number;
  /** Those that the fleet file allows. */
  readonly likelySecrets: readonly string[];
  /** Sockets, pipes and devices that were left out. */
  readonly skipped: readonly string[];
}

/** An archive that is ready to upload. */
export interface PackedRelease extends ReleaseSummary {
  readonly file: string;
  /** The host requirements in its `package.json`, if it has one. */
  readonly needs: ReleaseRequirements | undefined;
  /** Deletes the archive if it is a temporary one. */
  remove(): void;
}

/**
 * Packs a directory, or takes a `.tar.gz` as it is. The same files always give the same archive, regardless of their
 * owner and timestamps.
 *
 * @param handlers files that the release must contain
 * @param allowSecrets patterns of the likely secrets that it may contain
 * @throws CliError `usage` if the release cannot be read or the agents would reject it, `refused` for a likely secret
 */
export async function packRelease(
  source: string,
  handlers: readonly string[] = [],
  allowSecrets: readonly string[] = [],
): Promise<PackedRelease> {
  if (!existsSync(source)) throw usageError(`Release ${source} does not exist`, 'Build it first.');
  if (!statSync(source).isDirectory()) {
    return { ...(await inspect(source, { source, handlers, allowSecrets })), skipped: [], remove: () => {} };
  }
  const directory = mkdtempSync(join(tmpdir(), 'reeve-release-'));
  const remove = () => rmSync(directory, { recursive: true, force: true });
  try {
    const file = join(directory, 'release.tar.gz');
    const { entries, skipped } = listReleaseFiles(source);
    if (entries.length === 0) throw usageError(`Release ${source} is empty`, `Build it, or check its ${IGNORE_FILE}.`);
    const reproducible = { portable: true, noDirRecurse: true, mtime: new Date(0), gzip: { level: 6 } };
    const names = entries.map((name) => (AMBIGUOUS_NAME.test(name) ? `./${name}` : name));
    await create({ ...reproducible, file, cwd: source }, names);
    return { ...(await inspect(file, { source, handlers, allowSecrets })), skipped, remove };
  } catch (error) {
    remove();
    throw error instanceof CodedError ? error : usageError(`Cannot pack release ${source}: ${messageOf(error)}`);
  }
}

interface Expected {
  /** The path that the user gave, for messages. */
  readonly source: string;
  readonly handlers: readonly string[];
  readonly allowSecrets: readonly string[];
}

/** Runs the checks that each agent and worker would otherwise fail in the middle of the rollout. */
async function inspect(file: string, expected: Expected): Promise<Omit<PackedRelease, 'skipped' | 'remove'>> {
  const { source } = expected;
  const check = new ReleaseCheck();
  const paths: string[] = [];
  const manifest: Buffer[] = [];
  const onReadEntry = (entry: ReadEntry) => {
    check.add(entry);
    const path = posix.normalize(entry.path);
    if (entry.type !== 'Directory') paths.push(path);
    if (path === MANIFEST) entry.on('data', (chunk: Buffer) => manifest.push(chunk));
  };
  try {
    await list({ file, strict: true, onReadEntry });
  } catch (error) {
    throw usageError(`Release ${source} is neither a directory nor a .tar.gz archive: ${messageOf(error)}`);
  }
  if (check.problem !== undefined) {
    const advice = `Remove the affected files, or list them in ${IGNORE_FILE} in the release directory.`;
    throw usageError(`Agents would reject release ${source}: ${check.problem}`, advice);
  }
  requireHandlers(paths, expected);
  refuseSecrets(paths, expected);
  const hash = createHash('sha256');
  await pipeline(createReadStream(file), hash);
  return {
    file,
    digest: hash.digest('hex'),
    files: paths.length,
    bytes: statSync(file).size,
    unpackedBytes: check.bytes,
    likelySecrets: findLikelySecrets(paths),
    // TextDecoder drops a byte order mark, as npm does.
    needs: parseRequirements(new TextDecoder().decode(Buffer.concat(manifest))),
  };
}

/** A release is copied to every host of its fleet and into backups. Leaving a file out could break the handlers unnoticed. */
function refuseSecrets(paths: readonly string[], { source, allowSecrets }: Expected): void {
  const secrets = findLikelySecrets(paths, allowSecrets);
  if (secrets.length === 0) return;
  const exclude = statSync(source).isDirectory()
    ? `List them in ${join(source, IGNORE_FILE)}`
    : 'Remove them from the archive';
  throw refusal(
    `Release ${source} contains likely secrets: ${formatNames(secrets)}`,
    `${exclude}, and give the workers their secrets with "secrets" in the fleet file. To upload them to the hosts, add "allowSecrets: ${JSON.stringify(secrets.slice(0, 1)).replaceAll('"', "'")}" there.`,
  );
}

function requireHandlers(paths: readonly string[], { source, handlers }: Expected): void {
  const missing = handlers.find((file) => !paths.includes(posix.normalize(file)));
  if (missing === undefined) return;
  const elsewhere = paths.find((path) => posix.basename(path) === posix.basename(missing));
  const advice = elsewhere === undefined ? `Check the path and ${IGNORE_FILE}.` : `Did you mean ${elsewhere}?`;
  throw usageError(`Release ${source} does not contain ${missing}`, advice);
}
