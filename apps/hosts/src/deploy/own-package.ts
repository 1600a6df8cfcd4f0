import { fileURLToPath } from 'node:url';
import { create } from 'tar';

/** What a server needs of the package. */
const FILES = ['package.json', 'LICENSE', 'bin', 'deploy', 'dist'];
const COMPILE_CACHE = 'dist/.cache';

/** Returns the running package as a tarball for npm. Hosts install it, because a name in a registry may belong to anyone. */
export function packOwnPackage(): Promise<Buffer> {
  const cwd = fileURLToPath(new URL('..', import.meta.resolve('#reeve')));
  const filter = (path: string) => path !== COMPILE_CACHE;
  return create({ cwd, prefix: 'package', gzip: true, portable: true, filter }, FILES).concat();
}
