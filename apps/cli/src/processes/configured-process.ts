import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '@reeve/base';
import { notFound } from '@reeve/command/cli-error';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { untilAborted } from '@reeve/command/processes/interruptible';
import { type ConfigFollower, documentAt, type JsonValue } from '@reeve/configuration';
import { toEnvironment } from './config-environment.ts';
import type { ConfigFile } from './config-file.ts';
import { type RunningCommand, runCommand } from './run-command.ts';

export interface DaemonOptions {
  readonly follower: ConfigFollower;
  readonly keys: readonly string[];
  readonly line: readonly string[];
  /** The file to write the values to. Without one, they go into the environment. */
  readonly file: ConfigFile | undefined;
  /** The prefix of environment variable names. */
  readonly prefix: string;
  readonly onChange: 'restart' | 'nothing' | NodeJS.Signals;
  readonly graceMs: number;
  /** Aborted on shutdown, with the signal name as the reason. */
  readonly stop: AbortSignal;
  readonly note: (text: string) => void;
}

/** Runs a command with config values, and restarts or signals it when they change. */
export class ConfiguredProcess {
  readonly #options: DaemonOptions;
  #wake: () => void = () => undefined;
  #hasChanged = false;
  #environment: Readonly<Record<string, string>> = {};

  constructor(options: DaemonOptions) {
    this.#options = options;
  }

  /** Runs until the command exits or this process is stopped. Returns the exit code. */
  async run(): Promise<ExitCode> {
    const { follower, onChange, stop } = this.#options;
    if (onChange !== 'nothing') follower.events.subscribe((event) => this.#onEvent(event.kind));
    await this.#prepare();
    let running = await this.#start();
    const stopped = untilAborted(stop);
    for (;;) {
      const changed = this.#hasChanged ? Promise.resolve() : new Promise<void>((resolve) => (this.#wake = resolve));
      const what = await Promise.race([
        running.ended.then(() => 'ended' as const),
        stopped.then(() => 'stop' as const),
        changed.then(() => 'change' as const),
      ]);
      if (what === 'ended') return running.ended;
      if (what === 'stop') return this.#end(running);
      this.#hasChanged = false;
      running = await this.#apply(running);
    }
  }

  #onEvent(kind: string): void {
    if (kind !== 'changed') return;
    this.#hasChanged = true;
    this.#wake();
  }

  /** Prepares the first start. If the new file is rejected, falls back to the one from an earlier run. */
  async #prepare(): Promise<void> {
    const { file, note } = this.#options;
    const missing = this.#options.keys.find((key) => this.#options.follower.get(key) === undefined);
    if (missing !== undefined) {
      throw notFound(`Config key ${missing} not found`);
    }
    this.#environment = this.#currentEnvironment();
    try {
      await file?.put(this.#content());
    } catch (error) {
      if ((await file?.exists()) !== true) throw error;
      note(`${messageOf(error)}; keeping the existing ${file?.file}`);
    }
  }

  /** Applies the current values. Returns the process that is running afterwards. */
  async #apply(running: RunningCommand): Promise<RunningCommand> {
    const { file, onChange, graceMs, note } = this.#options;
    try {
      if (!(await this.#update())) return running;
    } catch (error) {
      note(`${messageOf(error)}; keeping the current configuration`);
      return running;
    }
    if (file !== undefined && onChange !== 'restart' && onChange !== 'nothing') {
      running.signal(onChange);
      note(`${file.file} changed; sent ${onChange}`);
      return running;
    }
    note('Configuration changed; restarting the command');
    await running.end({ graceMs });
    return this.#start();
  }

  async #update(): Promise<boolean> {
    const { file } = this.#options;
    const before = this.#environment;
    if (file !== undefined) return (await file.put(this.#content())) === 'written';
    this.#environment = this.#currentEnvironment();
    return !isDeepStrictEqual(before, this.#environment);
  }

  #start(): Promise<RunningCommand> {
    const { file, line } = this.#options;
    return runCommand(line, file === undefined ? this.#environment : { REEVE_CONFIG_FILE: file.file });
  }

  async #end(running: RunningCommand): Promise<ExitCode> {
    const { graceMs, stop } = this.#options;
    await running.end({ graceMs, signal: stop.reason as NodeJS.Signals });
    return EXIT_CODES.interrupted;
  }

  #currentEnvironment(): Readonly<Record<string, string>> {
    return toEnvironment(this.#options.follower.values, this.#options.prefix);
  }

  #content(): { readonly values: ReadonlyMap<string, JsonValue>; readonly document: JsonValue } {
    const { values } = this.#options.follower;
    return { values, document: documentAt(values, '') ?? {} };
  }
}
