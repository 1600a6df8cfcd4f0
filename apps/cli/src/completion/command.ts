import { Argument, type Command } from 'commander';
import { type Act, examples } from '../commands/action.ts';
import { COMPLETION_SCRIPTS } from './scripts.ts';

/** `reeve completion`: what a shell reads to complete our words. */
export function addCompletion(program: Command, act: Act): void {
  program
    .command('completion')
    .summary('complete commands, options and names in your shell')
    .description('Prints a script by which a shell completes commands, options, and the names that Reeve knows.')
    .addArgument(new Argument('<shell>').choices(Object.keys(COMPLETION_SCRIPTS)))
    .addHelpText(
      'after',
      examples(
        `echo 'eval "$(reeve completion bash)"' >> ~/.bashrc`,
        `echo 'eval "$(reeve completion zsh)"' >> ~/.zshrc`,
        "echo 'reeve completion fish | source' >> ~/.config/fish/config.fish",
      ),
    )
    .action((shell: keyof typeof COMPLETION_SCRIPTS, _raw, self: Command) =>
      act(self, async ({ output }) => {
        await output.bytes(Buffer.from(COMPLETION_SCRIPTS[shell]));
        return undefined;
      }),
    );
}
