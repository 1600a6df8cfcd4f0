import type { Refused } from '@reeve/access';
import { codeOf } from '@reeve/base';
import { CliError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';

/** The role that each of these commands needs. The viewer role would allow connecting but nothing else. */
const ROLES_OF_COMMANDS: Readonly<Record<string, string>> = {
  master: 'master',
  worker: 'worker',
  agent: 'worker',
  'access grant': 'operator',
  'access revoke': 'operator',
  'access apply': 'operator',
};

/** Replaces a `no_auth` error with one that names the missing role. Returns other errors unchanged. */
export async function addRoleHint(error: unknown, root: string, command = ''): Promise<unknown> {
  if (codeOf(error) !== 'no_auth') return error;
  const { missingRole } = await import('@reeve/access');
  const missing = missingRole(error, root, ROLES_OF_COMMANDS[command]);
  if (missing === undefined) return error;
  return new CliError({ code: 'no_auth', advice: missing.advice }, missing.message, { cause: error });
}

/** A failed operation on one of several znodes. */
interface FailedOperation extends Refused {
  readonly code: string;
}

/** Prints the missing role if any operation failed with `no_auth`. */
export async function printRoleHint(
  { output, settings }: Context,
  failures: readonly FailedOperation[],
): Promise<void> {
  const refused = failures.find(({ code }) => code === 'no_auth');
  if (refused === undefined) return;
  const { missingRoleFor } = await import('@reeve/access');
  const missing = missingRoleFor(refused, settings.root);
  if (missing !== undefined) output.note(`${missing.message}\n${output.colors.dim(missing.advice)}`);
}
