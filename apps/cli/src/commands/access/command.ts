import { ROLES, type Role } from '@reeve/access/roles';
import { usageError } from '@reeve/command/cli-error';
import { parseIdentity, parseRoleHolder } from '@reeve/command/input/role-holder';
import { withThousands } from '@reeve/command/output/format';
import { Argument } from 'commander';
import type { CliCommand } from '../action.ts';
import { applyAccess, changeAccess, checkAccess, INSPECTED_ZNODES_MAX, listAccess } from './actions.ts';
import { addRemoval } from './people-commands.ts';

/** `reeve access`: role-based access control. */
export function addAccess(program: CliCommand): void {
  const access = program
    .command('access')
    .summary('Manage roles and access control')
    .description('Manage roles and the znode ACLs that enforce them. Covers all namespaces unless one is named.');
  addChange(access, {
    how: 'grant',
    summary: 'Grant a role to identities',
    example: 'reeve -n default access grant submitter sasl:ada',
  });
  addChange(access, {
    how: 'revoke',
    summary: 'Revoke a role from identities',
    example: 'reeve access revoke submitter sasl:ada',
  });
  addRemoval(access);
  access
    .command('list')
    .summary('List role assignments')
    .description('List identities and their roles.')
    .examples('reeve access list')
    .run(listAccess);
  access
    .command('check')
    .summary('Show the permissions of an identity')
    .description(
      'Show the permissions of an identity and the number of znodes that are writable by everyone. ' +
        `In a namespace of more than ${withThousands(INSPECTED_ZNODES_MAX)} znodes, checks a sample of that size. ` +
        'Skips znodes that you may not read.',
    )
    .argument('<identity>', 'Identity, such as sasl:ada', parseIdentity)
    .examples('reeve access check sasl:ada')
    .run(checkAccess);
  access
    .command('apply')
    .summary('Enforce the roles')
    .description('Enforce the roles by setting the ACL of every znode. Safe to interrupt and run again.')
    .option('--roles <file>', 'Replace all role assignments with those in this JSON file, as written by "reeve init"')
    .examples('reeve access apply --auth sasl:root:secret')
    .run(applyAccess);
}

interface Change {
  readonly how: 'grant' | 'revoke';
  readonly summary: string;
  readonly example: string;
}

function addChange(access: CliCommand, { how, summary, example }: Change): void {
  access
    .command(how)
    .summary(summary)
    .description(
      `${summary}, in all namespaces unless one is named. Takes effect immediately once "reeve access apply" has been run.`,
    )
    .addArgument(new Argument('<role>', 'Role name').choices(ROLES))
    .argument(
      '<identities...>',
      'Identities, such as sasl:ada or digest:ada:PASSWORD',
      collectWith(how === 'grant' ? parseRoleHolder : parseIdentity),
    )
    .examples(example)
    .run((context, role: Role, identities: readonly string[]) => changeAccess(context, how, { role, identities }));
}

function collectWith(parse: (text: string) => string) {
  return (text: string, before: readonly string[] = []): readonly string[] => {
    if (text.trim() === '') throw usageError('The identity is empty', 'Example: sasl:ada.');
    return [...before, parse(text)];
  };
}
