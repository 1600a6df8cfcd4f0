import { mkdirSync, statSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { join } from 'node:path';

/**
 * Caches compiled code inside the installation, if this user owns it. Node.js runs whatever it finds in a cache, and its default
 * is in the shared temporary directory, where another user could plant code. A user who can write here can already replace the
 * program, and an upgrade deletes the cache with it. `NODE_COMPILE_CACHE` and `NODE_DISABLE_COMPILE_CACHE` take precedence.
 */
export function cacheCompiledCode(programDirectory: string): void {
  try {
    // Under sudo, the cache would be a directory that the owner cannot delete.
    if (statSync(programDirectory).uid !== process.geteuid?.()) return;
    const directory = join(programDirectory, '.cache');
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    enableCompileCache(directory);
  } catch {
    // A read-only installation compiles at every start.
  }
}
