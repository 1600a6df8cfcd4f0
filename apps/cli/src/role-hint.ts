import type { Refused } from '@reeve/access';
import { codeOf } from '@reeve/base';
import { CliError } from './cli-error.ts';
import type { Context } from './context.ts';
import { EXIT_CODES } from './exit-codes.ts';

/** Without which role a process is of no use, by its command: that of a viewer would let it in, and no further. */
const ROLES_OF_PROCESSES: Readonly<Record<string, string>> = { master: 'master', worker: 'worker', agent: 'worker' };

/** The same error, or, where a coordinator refused it for want of a right, one that names the role. */
export async function namingRole(error: unknown, root: string, command = ''): Promise<unknown> {
  if (codeOf(error) !== 'no_auth') return error;
  const { missingRole } = await import('@reeve/access');
  const missing = missingRole(error, root, ROLES_OF_PROCESSES[command]);
  if (missing === undefined) return error;
  const facts = { code: 'no_auth', exitCode: EXIT_CODES.refused, advice: missing.advice } as const;
  return new CliError(facts, missing.message, { cause: error });
}

/** What was tried with a znode, among others, and why it was not done. */
interface Tried extends Refused {
  readonly code: string;
}

/** Says which role is missing where some of many znodes were refused for want of one. */
export async function noteRole({ output, settings }: Context, tried: readonly Tried[]): Promise<void> {
  const refused = tried.find(({ code }) => code === 'no_auth');
  if (refused === undefined) return;
  const { missingRoleFor } = await import('@reeve/access');
  const missing = missingRoleFor(refused, settings.root);
  if (missing !== undefined) output.note(`${missing.message}\n${output.colors.dim(missing.advice)}`);
}
