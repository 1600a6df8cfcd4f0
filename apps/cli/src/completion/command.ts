import { Argument, type Command } from 'commander';
import { type Act, examples } from '../commands/action.ts';
import { COMPLETION_SCRIPTS } from './scripts.ts';

export function addCompletion(program: Command, act: Act): void {
  program
    .command('completion')
    .summary('Generate a shell completion script')
    .description('Print a script that completes commands, options, and names from the cluster.')
    .addArgument(new Argument('<shell>', 'Shell to generate the script for').choices(Object.keys(COMPLETION_SCRIPTS)))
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
