import { repeatable } from '@reeve/command/input/option-value';
import type { Command } from 'commander';
import { parsePerson } from '../../input/person.ts';
import type { CliCommand } from '../action.ts';
import type { RawEnding } from './people-actions.ts';

const SCOPE = 'Covers all namespaces, or the one in --namespace.';

/** `reeve console sign-out`. */
export function addSignOut(command: CliCommand): void {
  command
    .command('sign-out')
    .summary("End a person's sessions, links and API keys")
    .description(
      `End a person's sessions, open streams, unused links and API keys, and list what they have created. They can sign in again; "reeve access remove" prevents that. ${SCOPE}`,
    )
    .argument('<user>', 'Address, user name or identity; or the name of an API key, to end its sessions', parsePerson)
    .with(withEnding)
    .examples('reeve console sign-out ada@example.com')
    .run(async (context, name: string, raw: RawEnding, self: Command) =>
      (await import('./people-actions.ts')).endAccess(context, [name], { ...raw, how: 'sign-out', ...toScope(self) }),
    );
}

/** `reeve access remove` and `readmit`. */
export function addRemoval(access: CliCommand): void {
  access
    .command('remove')
    .summary('Remove a person who has left')
    .description(
      `Revoke a person's roles, end their sessions, links and API keys, refuse their sign-ins, and list what they have created. ${SCOPE}`,
    )
    .argument(
      '<names...>',
      'Their addresses, user names and identities, such as ada@example.com sasl:ada',
      repeatable(parsePerson),
    )
    .with(withEnding)
    .examples('reeve access remove ada@example.com --dry-run', 'reeve access remove ada@example.com sasl:ada')
    .run(async (context, names: readonly string[], raw: RawEnding, self: Command) =>
      (await import('./people-actions.ts')).endAccess(context, names, { ...raw, how: 'remove', ...toScope(self) }),
    );
  access
    .command('readmit')
    .summary('Let a removed person sign in again')
    .description(`Let a removed person sign in again. Their roles and API keys do not return. ${SCOPE}`)
    .argument('<name>', 'Name under which they were removed', parsePerson)
    .examples('reeve access readmit ada@example.com')
    .run(async (context, name: string, _raw, self: Command) =>
      (await import('./people-actions.ts')).readmit(context, name, toScope(self)),
    );
}

function withEnding(command: CliCommand): CliCommand {
  return command
    .option('--hand-over-to <person>', 'Give their API keys to this person instead of revoking them', parsePerson)
    .option('--dry-run', 'Only list what they have created');
}

/** $REEVE_NAMESPACE does not count: a forgotten variable must not leave sessions open. */
function toScope(command: Command) {
  return { scope: command.optsWithGlobals().namespace === undefined ? 'cluster' : 'namespace' } as const;
}
