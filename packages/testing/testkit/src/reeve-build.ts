import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { TestkitError } from './testkit-error.ts';

/** A built checkout of Reeve. */
export interface ReeveBuild {
  /** The label used in reports that compare builds. */
  readonly name: string;
  /** The root of the checkout. */
  readonly directory: string;
}

/** The checkout that contains this file. */
export const thisBuild: ReeveBuild = {
  name: 'current',
  directory: fileURLToPath(new URL('../../../..', import.meta.url)),
};

/**
 * Returns the argv of a `reeve` command. The command runs from the bundle, as it does in the npm package.
 *
 * @throws TestkitError `not_installed` if the bundle has not been built
 */
export function reeveCommand(words: readonly string[], { directory }: ReeveBuild = thisBuild): readonly string[] {
  const launcher = join(directory, 'bin/reeve.js');
  // The first release has no bundle.
  const hasLauncher = existsSync(launcher);
  const program = join(directory, hasLauncher ? 'dist/cli.js' : 'apps/cli/dist/main.js');
  if (!existsSync(program)) {
    throw new TestkitError({ code: 'not_installed' }, `${program} does not exist. Run "npm run build".`);
  }
  return [process.execPath, hasLauncher ? launcher : program, ...words];
}

/** Returns a `PATH` on which `reeve` resolves to this checkout's bundle, for shell scripts. */
export function pathWithReeve(): string {
  return [join(thisBuild.directory, 'test/bin'), process.env.PATH].join(delimiter);
}
