import type { Command } from 'commander';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';

export function addConsoleSignOut(command: Command, act: Act): void {
  const signOut = command
    .command('sign-out')
    .summary("End a user's sessions on all consoles")
    .description(
      "End a user's sessions and open streams on all consoles of all namespaces, or of the one in --namespace. The user can sign in again unless the provider or the grants prevent it.",
    )
    .argument('<user>', 'Address, user name or subject');
  withSettings(signOut)
    .addHelpText('after', examples('reeve console sign-out ada@example.com'))
    .action((user: string, _raw: unknown, self: Command) =>
      act(self, async (context) => {
        // $REEVE_NAMESPACE does not count: a forgotten variable must not leave sessions open.
        const scope = self.optsWithGlobals().namespace === undefined ? 'cluster' : 'namespace';
        return (await import('./console-sign-out.ts')).signOut(context, user, scope);
      }),
    );
}
