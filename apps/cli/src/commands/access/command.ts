import { ROLES, type Role } from '@reeve/access/roles';
import { Argument, type Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import { roleHolder } from '../../input/role-holder.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import { applyAccess, changeAccess, checkAccess, listAccess } from './actions.ts';

/** `reeve access …`: who may do what. */
export function addAccess(program: Command, act: Act): void {
  const access = program
    .command('access')
    .summary('who may do what')
    .description('Roles, and the access lists of znodes that follow from them.');
  addChange(access, act, {
    how: 'grant',
    summary: 'give somebody a role',
    example: 'reeve access grant submitter sasl:ada',
  });
  addChange(access, act, {
    how: 'revoke',
    summary: 'take a role from somebody',
    example: 'reeve access revoke submitter sasl:ada',
  });
  withSettings(access.command('list').summary('list who has which role').description('Lists who has which role.'))
    .addHelpText('after', examples('reeve access list'))
    .action((_raw, self: Command) => act(self, listAccess));
  withSettings(
    access
      .command('check')
      .summary('say what somebody may do, and what is open to everybody')
      .description('Says what an identity may do, and how many znodes everybody may change.')
      .argument('<identity>', 'such as sasl:ada', roleHolder),
  )
    .addHelpText('after', examples('reeve access check sasl:ada'))
    .action((identity: string, _raw, self: Command) => act(self, (context) => checkAccess(context, identity)));
  withSettings(
    access
      .command('apply')
      .summary('put the roles into effect')
      .description(
        'Puts the roles into effect: every znode gets the access list that follows from them. It may be interrupted, and typed again.',
      )
      .option('--roles <file>', 'first take all roles from this JSON file, such as "reeve init" writes'),
  )
    .addHelpText('after', examples('reeve access apply --auth sasl:root:secret'))
    .action((raw: RawApply, self: Command) => act(self, (context) => applyAccess(context, raw)));
}

interface RawApply {
  readonly roles?: string;
}

interface Change {
  readonly how: 'grant' | 'revoke';
  readonly summary: string;
  readonly example: string;
}

function addChange(access: Command, act: Act, { how, summary, example }: Change): void {
  const sentence = `${summary.charAt(0).toUpperCase()}${summary.slice(1)}`;
  withSettings(
    access
      .command(how)
      .summary(summary)
      .description(`${sentence}. Takes effect at once where "reeve access apply" was typed before.`)
      .addArgument(new Argument('<role>', 'what they may do').choices(ROLES))
      .argument('<identities...>', 'such as sasl:ada or digest:ada:PASSWORD', addHolder),
  )
    .addHelpText('after', examples(example))
    .action((role: Role, identities: readonly string[], _raw, self: Command) =>
      act(self, (context) => changeAccess(context, how, { role, identities })),
    );
}

function addHolder(text: string, before: readonly string[] = []): readonly string[] {
  if (text.trim() === '') throw usageError('an identity is empty', 'It is like sasl:ada.');
  return [...before, roleHolder(text)];
}
