import { unreachable } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { AttemptOutput, type AttemptResult, abortError, type RunMessage, timeoutError } from '@reeve/execution/runtime';
import type { RunnerSettings, ToRunner } from '../protocol/messages.ts';
import { startFailure } from '../start-failure.ts';
import { Command, launchOf } from './command.ts';
import type { Reporter } from './reporter.ts';
import { StopSignals } from './stop-signals.ts';

/** Runs commands, any number at a time; the worker sees to it that there are not more than its slots. */
export class CommandRunner {
  readonly #reporter: Reporter;
  readonly #settings: RunnerSettings;
  readonly #leave: () => void;
  readonly #running = new Map<number, Command>();
  readonly #signals = new StopSignals();
  #orphaned = false;

  constructor(parts: { reporter: Reporter; settings: RunnerSettings; leave: () => void }) {
    this.#reporter = parts.reporter;
    this.#settings = parts.settings;
    this.#leave = parts.leave;
  }

  receive(message: ToRunner): void {
    switch (message.kind) {
      case 'run':
        return this.#run(message);
      case 'abort':
        return this.#running.get(message.n)?.stop(abortError(message.reason));
      case 'saved':
      case 'answer':
        return;
      default:
        unreachable(message);
    }
  }

  /** The worker is gone: nobody will take a result. */
  onDisconnect(): void {
    this.#orphaned = true;
    for (const command of this.#running.values()) command.stop(abortError('session_lost'));
    this.#leaveWhenDone();
  }

  /** Kills every command, and leaves. */
  end(): void {
    for (const command of this.#running.values()) command.kill();
    this.#leave();
  }

  #run(order: RunMessage): void {
    const at = Date.now();
    const startedMs = performance.now();
    const onEnd = async (outcome: AttemptResult) => {
      const ms = Math.round(performance.now() - startedMs);
      const judged = await this.#signals.adjustCommandResult(outcome);
      this.#running.delete(order.n);
      if (!this.#orphaned) this.#reporter.report({ n: order.n, at, ms, ...judged });
      this.#leaveWhenDone();
    };
    const { work } = order;
    if (work.kind !== 'command') return;
    try {
      const command = this.#start(order, work, onEnd);
      this.#running.set(order.n, command);
      const pid = command.pid === undefined ? {} : { pid: command.pid };
      this.#reporter.report({ kind: 'started', n: order.n, at, ...pid });
    } catch (error) {
      // What `spawn` refuses outright, such as a null byte in an argument.
      const message = `the command could not be started: ${startFailure(error, launchOf(order, work))}`;
      void onEnd({ kind: 'failed', error: { code: 'command_failed', message }, retry: 'never' });
    }
  }

  #start(
    order: RunMessage,
    work: Extract<RunMessage['work'], { kind: 'command' }>,
    onEnd: (outcome: AttemptResult) => Promise<void>,
  ): Command {
    let timer: NodeJS.Timeout | undefined;
    const output = new AttemptOutput(order.n, (message) => this.#reporter.sendNow(message));
    const command = new Command(order, work, {
      graceMs: this.#settings.graceMs,
      onOutput: (stream, text) => output.write(stream, text),
      onEnd: (outcome) => {
        clearTimeout(timer);
        output.flush();
        void onEnd(outcome);
      },
    });
    const { timeoutMs } = order;
    if (timeoutMs > 0) timer = setTimeout(() => command.stop(timeoutError(timeoutMs)), timeoutMs);
    return command;
  }

  #leaveWhenDone(): void {
    if (this.#orphaned && this.#running.size === 0) this.#leave();
  }
}
