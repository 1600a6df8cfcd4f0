import { ROLES, type Role } from '@reeve/access/roles';
import { usageError } from '@reeve/command/cli-error';
import { parseIdentity, parseRoleHolder } from '@reeve/command/input/role-holder';
import { withThousands } from '@reeve/command/output/format';
import { withSettings } from '@reeve/command/settings';
import { Argument, type Command } from 'commander';
import { type Act, examples } from '../action.ts';
import { applyAccess, changeAccess, checkAccess, INSPECTED_ZNODES_MAX, listAccess, type RawApply } from './actions.ts';
import { addRemoval } from './people-commands.ts';

/** `reeve access`: role-based access control. */
export function addAccess(program: Command, act: Act): void {
  const access = program
    .command('access')
    .summary('Manage roles and access control')
    .description('Manage roles and the znode ACLs that enforce them. Covers all namespaces unless one is named.');
  addChange(access, act, {
    how: 'grant',
    summary: 'Grant a role to identities',
    example: 'reeve -n default access grant submitter sasl:ada',
  });
  addChange(access, act, {
    how: 'revoke',
    summary: 'Revoke a role from identities',
    example: 'reeve access revoke submitter sasl:ada',
  });
  addRemoval(access, act);
  withSettings(access.command('list').summary('List role assignments').description('List identities and their roles.'))
    .addHelpText('after', examples('reeve access list'))
    .action((_raw, self: Command) => act(self, listAccess));
  withSettings(
    access
      .command('check')
      .summary('Show the permissions of an identity')
      .description(
        'Show the permissions of an identity and the number of znodes that are writable by everyone. ' +
          `In a namespace of more than ${withThousands(INSPECTED_ZNODES_MAX)} znodes, checks a sample of that size. ` +
          'Skips znodes that you may not read.',
      )
      .argument('<identity>', 'Identity, such as sasl:ada', parseIdentity),
  )
    .addHelpText('after', examples('reeve access check sasl:ada'))
    .action((identity: string, _raw, self: Command) => act(self, (context) => checkAccess(context, identity)));
  withSettings(
    access
      .command('apply')
      .summary('Enforce the roles')
      .description('Enforce the roles by setting the ACL of every znode. Safe to interrupt and run again.')
      .option(
        '--roles <file>',
        'Replace all role assignments with those in this JSON file, as written by "reeve init"',
      ),
  )
    .addHelpText('after', examples('reeve access apply --auth sasl:root:secret'))
    .action((raw: RawApply, self: Command) => act(self, (context) => applyAccess(context, raw)));
}

interface Change {
  readonly how: 'grant' | 'revoke';
  readonly summary: string;
  readonly example: string;
}

function addChange(access: Command, act: Act, { how, summary, example }: Change): void {
  withSettings(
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
      ),
  )
    .addHelpText('after', examples(example))
    .action((role: Role, identities: readonly string[], _raw, self: Command) =>
      act(self, (context) => changeAccess(context, how, { role, identities })),
    );
}

function collectWith(parse: (text: string) => string) {
  return (text: string, before: readonly string[] = []): readonly string[] => {
    if (text.trim() === '') throw usageError('The identity is empty', 'Example: sasl:ada.');
    return [...before, parse(text)];
  };
}
