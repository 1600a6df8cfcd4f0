import { quote, usageError } from '@reeve/command/cli-error';

/** The name of a lock, election or other recipe: one path segment. */
const NAME = /^[^/\s\p{Cc}]+$/u;

/** Returns the znode of a named recipe under the directory for its kind, such as `locks`. */
export function servicePath(root: string, kind: string, name: string): string {
  if (NAME.test(name) && name !== '.' && name !== '..') return `${root}/${kind}/${name}`;
  throw usageError(`Invalid name ${quote(name)}`, 'Use a name without slashes or spaces, such as nightly-backup.');
}
