import type { Acl } from '@reeve/client';
import { quote, usageError } from '@reeve/command/cli-error';

const LETTERS = 'rwcda';
const ENTRY = /^([^:]+):(.*):([rwcda]+)$/;

/** Parses an ACL entry, `scheme:id:perms`. @throws CliError `usage` */
export function parseAcl(text: string): Acl {
  const [, scheme, id, perms] = ENTRY.exec(text) ?? [];
  if (scheme === undefined || id === undefined || perms === undefined) {
    const advice = 'Expected scheme:id:perms, such as world:anyone:r or auth::rwcda. Permissions are r, w, c, d and a.';
    // Do not echo a password digest.
    const shown = text.replace(/^digest:.*$/s, 'digest:…');
    throw usageError(`Invalid ACL entry ${quote(shown)}`, advice);
  }
  return { perms: [...perms].reduce((bits, letter) => bits | (1 << LETTERS.indexOf(letter)), 0), id: { scheme, id } };
}

/** Parser for the repeatable `--acl` option. */
export function addAcl(text: string, before: readonly Acl[] = []): readonly Acl[] {
  return [...before, parseAcl(text)];
}
