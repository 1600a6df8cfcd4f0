import { Argument } from 'commander';
import type { CliCommand } from '../commands/action.ts';
import { COMPLETION_SCRIPTS } from './scripts.ts';

export function addCompletion(program: CliCommand): void {
  program
    .command('completion')
    .summary('Generate a shell completion script')
    .description('Print a script that completes commands, options, and names from the cluster.')
    .addArgument(new Argument('<shell>', 'Shell to generate the script for').choices(Object.keys(COMPLETION_SCRIPTS)))
    .examples(
      `echo 'eval "$(reeve completion bash)"' >> ~/.bashrc`,
      `echo 'eval "$(reeve completion zsh)"' >> ~/.zshrc`,
      "echo 'reeve completion fish | source' >> ~/.config/fish/config.fish",
    )
    .globals()
    .run(async ({ output }, shell: keyof typeof COMPLETION_SCRIPTS) => {
      await output.bytes(Buffer.from(COMPLETION_SCRIPTS[shell]));
      return undefined;
    });
}
