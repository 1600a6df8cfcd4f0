import { mkdir, readdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { decodeText, ignoreCodes } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { type ClusterFiles, listHosts, PROMETHEUS_DIR } from './cluster-files.ts';

/** Files that other users on the host need to read. All other files are secret. */
export const PUBLIC_FILE =
  /(^|\/)(ca\.pem|zoo\.cfg|myid|roles\.json|reeve\.service|prometheus\.yml|reeve\.(rules|targets)\.\w+)$/;
/** The files that `reeve init` generates. Others, such as the operator's notes, are left alone. */
const GENERATED =
  /^(myid|zoo\.cfg|jaas\.conf|roles\.json|(super|master|worker|operator)\.auth|(ca|ca-key|tls|agent)\.pem|[\w-]+\.env|reeve\.(yaml|service|rules\.yaml|targets\.json)|prometheus\.yml|metrics\.token|database\.url|applied\.sha256)$/;
const HOST_FILES = ['myid', 'zoo.cfg', 'jaas.conf', 'ca.pem', 'tls.pem'];

/** Reads a directory that `reeve init` wrote. @throws CliError `usage` */
export async function readClusterDirectory(directory: string): Promise<ClusterFiles> {
  const list = async (path: string) =>
    (await readdir(join(directory, path)).catch(ignoreCodes('ENOENT', 'ENOTDIR'))) ?? [];
  const files = new Map<string, string>();
  for (const name of (await list('')).toSorted()) {
    const inner = await list(name);
    const paths = inner.includes('myid') || name === PROMETHEUS_DIR ? inner.map((file) => `${name}/${file}`) : [name];
    for (const path of paths.filter((one) => GENERATED.test(one.slice(one.indexOf('/') + 1)))) {
      const source = join(directory, path);
      files.set(path, decodeText(await readFile(source), { source }).replaceAll('\r\n', '\n'));
    }
  }
  const hosts = listHosts(files);
  const ofHosts = (hosts.length === 0 ? ['HOST'] : hosts).flatMap((host) =>
    HOST_FILES.map((file) => `${host}/${file}`),
  );
  const missing = ['ca.pem', 'ca-key.pem', 'roles.json', ...ofHosts].find((path) => !files.has(path));
  if (missing === undefined) return files;
  throw usageError(`${join(directory, missing)} is missing`, 'Pass the directory that "reeve init" wrote.');
}

/** Reads the files that the operator has added to a host's directory, such as the certificate of a database. */
export async function readAddedFiles(directory: string, host: string): Promise<ReadonlyMap<string, Buffer>> {
  const files = new Map<string, Buffer>();
  for (const name of await readdir(join(directory, host))) {
    // Editors leave hidden files and backups.
    if (GENERATED.test(name) || /^\.|~$/.test(name)) continue;
    const content = await readFile(join(directory, host, name)).catch(ignoreCodes('EISDIR'));
    if (content === undefined)
      throw usageError(`${join(directory, host, name)} is a directory`, 'Keep only files there.');
    files.set(name, content);
  }
  return files;
}

/** Writes the files that differ from `before`, and deletes those that are gone. Returns the written paths. */
export async function writeClusterDirectory(
  directory: string,
  files: ClusterFiles,
  before: ClusterFiles = new Map(),
): Promise<readonly string[]> {
  const changed = [...files].filter(([path, text]) => before.get(path) !== text);
  // All files are written before any is replaced, so that a full disk cannot leave old and new secrets mixed.
  for (const [path, text] of changed) {
    const draft = join(directory, `${path}.new`);
    await mkdir(dirname(draft), { recursive: true, mode: 0o700 });
    await rm(draft, { force: true });
    await writeFile(draft, text, { mode: PUBLIC_FILE.test(path) ? 0o644 : 0o600, flag: 'wx' });
  }
  for (const [path] of changed) await rename(join(directory, `${path}.new`), join(directory, path));
  for (const path of before.keys()) if (!files.has(path)) await rm(join(directory, path));
  for (const host of listHosts(before)) {
    if (!files.has(`${host}/myid`)) await rmdir(join(directory, host)).catch(ignoreCodes('ENOTEMPTY'));
  }
  return changed.map(([path]) => path);
}
