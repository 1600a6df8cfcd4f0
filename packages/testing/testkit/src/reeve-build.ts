import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { TestkitError } from './testkit-error.ts';

/** The checkout that contains this file. */
export const thisBuild = { directory: fileURLToPath(new URL('../../../..', import.meta.url)) };

/**
 * Returns the argv of a `reeve` command. The command runs from the bundle, as it does in the npm package.
 *
 * @throws TestkitError `not_installed` if the bundle has not been built
 */
export function reeveCommand(words: readonly string[]): readonly string[] {
  const program = join(thisBuild.directory, 'dist/cli.js');
  if (!existsSync(program)) {
    throw new TestkitError({ code: 'not_installed' }, `${program} does not exist. Run "npm run build".`);
  }
  return [process.execPath, join(thisBuild.directory, 'bin/reeve.js'), ...words];
}

/** Returns a `PATH` on which `reeve` resolves to this checkout's bundle, for shell scripts. */
export function pathWithReeve(): string {
  return [join(thisBuild.directory, 'test/bin'), process.env.PATH].join(delimiter);
}
