import { AttemptOutput, type AttemptResult, abortError, failed, type RunMessage } from '@reeve/attempts/attempt';
import type { RunnerSettings, ToRunner } from '../protocol/messages.ts';
import { startFailure } from '../start-failure.ts';
import { buildLaunch, Command } from './command.ts';
import type { Reporter } from './reporter.ts';
import { StopSignals } from './stop-signals.ts';

export interface CommandRunnerOptions {
  readonly reporter: Reporter;
  readonly settings: RunnerSettings;
  readonly exit: () => void;
}

/** Runs every command that it is sent at once. The worker enforces the slot limit. */
export class CommandRunner {
  readonly #options: CommandRunnerOptions;
  readonly #running = new Map<number, Command>();
  readonly #signals = new StopSignals();
  #isDisconnected = false;

  constructor(options: CommandRunnerOptions) {
    this.#options = options;
  }

  receive(message: ToRunner): void {
    if (message.kind === 'run') this.#run(message);
    else if (message.kind === 'abort') this.#running.get(message.n)?.stop(abortError(message.reason));
  }

  /** The worker has closed the pipe or died. */
  onDisconnect(): void {
    this.#isDisconnected = true;
    for (const command of this.#running.values()) command.stop(abortError('session_lost'));
    this.#exitIfDrained();
  }

  killAllAndExit(): void {
    for (const command of this.#running.values()) command.kill();
    this.#options.exit();
  }

  #run(message: RunMessage): void {
    const { reporter, settings } = this.#options;
    const { n, work } = message;
    if (work.kind !== 'command') return;
    const [at, startedMs] = [Date.now(), performance.now()];
    const output = new AttemptOutput(n, (pieces) => reporter.sendNow(pieces));
    const finish = async (result: AttemptResult) => {
      const ms = Math.round(performance.now() - startedMs);
      output.flush();
      const adjusted = await this.#signals.adjustCommandResult(result);
      this.#running.delete(n);
      if (!this.#isDisconnected) reporter.report({ n, at, ms, ...adjusted });
      this.#exitIfDrained();
    };
    try {
      const command = new Command(message, work, {
        ...settings,
        onOutput: (stream, text) => output.write(stream, text),
        onEnd: (result) => void finish(result),
      });
      this.#running.set(n, command);
      reporter.report({ kind: 'started', n, at, ...(command.pid !== undefined && { pid: command.pid }) });
    } catch (error) {
      // `spawn` throws for arguments that can never work, such as one with a null byte.
      const reason = startFailure(error, buildLaunch(message, work));
      void finish(failed('command_failed', `The command could not be started: ${reason}`, 'never'));
    }
  }

  #exitIfDrained(): void {
    if (this.#isDisconnected && this.#running.size === 0) this.#options.exit();
  }
}
