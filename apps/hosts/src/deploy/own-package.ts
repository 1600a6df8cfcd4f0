import { fileURLToPath } from 'node:url';
import { create } from 'tar';

/** What a server needs of the package. */
const FILES = ['package.json', 'LICENSE', 'bin', 'deploy', 'dist'];

/** Returns the running package as a tarball for npm. Hosts install it, because a name in a registry may belong to anyone. */
export function packOwnPackage(): Promise<Buffer> {
  const cwd = fileURLToPath(new URL('..', import.meta.resolve('#reeve')));
  return create({ cwd, prefix: 'package', gzip: true, portable: true }, FILES).concat();
}
