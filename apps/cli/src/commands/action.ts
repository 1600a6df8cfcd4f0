import type { Context } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { type NameKind, nameArgument, nameOption } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import { Command } from 'commander';

/** The body of a command. Returning nothing means exit code 0. */
// biome-ignore lint/suspicious/noConfusingVoidType: a body that cannot fail is typed `Promise<void>`.
export type Work<Args extends unknown[] = []> = (context: Context, ...args: Args) => Promise<ExitCode | void>;

/** Runs the body of a command: builds its context, reports errors and sets the exit code. */
export type Act = (command: Command, work: Work) => Promise<void>;

/** A command of `reeve`. Its subcommands are of this class too. */
export class CliCommand extends Command {
  readonly #act: Act;
  #hasGlobals = false;

  constructor(act: Act, name?: string) {
    super(name);
    this.#act = act;
  }

  override createCommand(name?: string): CliCommand {
    return new CliCommand(this.#act, name);
  }

  /** Adds groups of options that several commands share. */
  with(...groups: readonly ((command: this) => unknown)[]): this {
    for (const add of groups) add(this);
    return this;
  }

  /** Adds these global options instead of those of a command that connects to a coordinator. */
  globals(...groups: readonly ((command: this) => unknown)[]): this {
    this.#hasGlobals = true;
    return this.with(...groups);
  }

  /** Adds an argument whose values the shell can complete. */
  nameArgument(kind: NameKind, flags: string, description?: string): this {
    return this.addArgument(nameArgument(kind, flags, description));
  }

  /** Adds an option whose values the shell can complete. */
  nameOption(kind: NameKind, flags: string, description: string): this {
    return this.addOption(nameOption(kind, flags, description));
  }

  examples(...lines: readonly string[]): this {
    return this.addHelpText('after', `\nExamples:\n${lines.map((line) => `  $ ${line}`).join('\n')}\n`);
  }

  /** Sets the body, and adds the global options. After the context, `work` gets the operands, the options and this command. */
  run<Args extends unknown[]>(work: Work<Args>): this {
    if (!this.#hasGlobals) withSettings(this);
    return this.action((...args) => this.#act(this, (context) => work(context, ...(args as Args))));
  }

  /** Like `run`, for a body that is imported only if the command runs. */
  load<Args extends unknown[]>(load: () => Promise<Work<Args>>): this {
    return this.run(async (context, ...args: Args) => (await load())(context, ...args));
  }
}
