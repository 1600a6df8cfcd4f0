import { type ChildProcess, spawn } from 'node:child_process';
import { createRequire } from 'node:module';
import { CodedError, deferred } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { signalGroup } from '@reeve/base/platform';
import { setInterval } from '@reeve/base/timers';
import {
  type CheckedTask,
  type LoadedRelease,
  type ReadChild,
  toUnchecked,
  type Verdict,
} from '@reeve/durable/release-check';
import type { TaskId } from '@reeve/tasks';
import { batchMessages, type CheckSettings, type FromChecker, type ToChecker } from '../protocol/check-messages.ts';

const LOAD_MS_MAX = 120_000;
const STOP_MS_MAX = 5_000;
const HEARTBEATS_PER_TIMEOUT = 10;
const HEARTBEAT_MS_MIN = 50;
/** Lets the replays in flight end before a garbage collection has to copy them. */
const YOUNG_HEAP_FLAGS = ['--min-semi-space-size=32', '--max-semi-space-size=32'];

/** The files of the release cannot be loaded. */
class ReleaseLoadError extends CodedError<{ readonly code: 'handlers_unusable' }> {}

export interface CheckerProcessOptions {
  readonly modules: readonly string[];
  readonly timeoutMs: number;
  readonly env: NodeJS.ProcessEnv;
  readonly readChild: ReadChild;
}

/** `blocked`: it was killed because its event loop stood still. `exited`: it ended by itself. */
export type ProcessEnd = { readonly kind: 'blocked' } | { readonly kind: 'exited'; readonly how: string };

/** A child process that has loaded the new handlers. Their output is discarded. */
export class CheckerProcess {
  end: ProcessEnd | undefined;
  readonly #options: CheckerProcessOptions;
  readonly #child: ChildProcess;
  readonly #loaded = deferred<LoadedRelease>();
  readonly #exited = deferred();
  readonly #checks = new Map<TaskId, (result: Verdict | undefined) => void>();
  readonly #send: (message: ToChecker) => void;
  readonly #timer: NodeJS.Timeout;
  /** Counted in ticks of the timer, so that a stall of this process is not blamed on the other. */
  #silentMs = 0;
  #silentMsMax = LOAD_MS_MAX;

  constructor(options: CheckerProcessOptions) {
    const { modules, timeoutMs, env } = options;
    const heartbeatMs = Math.max(HEARTBEAT_MS_MIN, timeoutMs / HEARTBEATS_PER_TIMEOUT);
    const settings: CheckSettings = { modules, timeoutMs, heartbeatMs };
    const entry = createRequire(import.meta.url).resolve('#runner/check-main');
    this.#options = options;
    const child = spawn(process.execPath, [...YOUNG_HEAP_FLAGS, entry, JSON.stringify(settings)], {
      env,
      detached: true,
      stdio: ['ignore', 'ignore', 'ignore', 'ipc', 'pipe'],
    });
    this.#child = child;
    // The exit of the process reports a message that could not be sent.
    this.#send = batchMessages((messages) => child.connected && child.send(messages, () => {}));
    child.on('message', (messages: readonly FromChecker[]) => {
      this.#silentMs = 0;
      for (const message of messages) this.#receive(message);
    });
    child.on('error', (error) => this.#onEnd({ kind: 'exited', how: error.message }));
    child.on('exit', (code, signal) => this.#onEnd({ kind: 'exited', how: signal ?? `exit code ${code}` }));
    this.#timer = setInterval(() => {
      this.#silentMs += heartbeatMs;
      if (this.#silentMs > this.#silentMsMax) this.#onEnd({ kind: 'blocked' });
    }, heartbeatMs);
  }

  /** Rejects with `handlers_unusable`. */
  get loaded(): Promise<LoadedRelease> {
    return this.#loaded.promise;
  }

  /** Resolves to undefined if the process ends first. */
  check(task: CheckedTask): Promise<Verdict | undefined> {
    if (this.end !== undefined) return Promise.resolve(undefined);
    this.#send({ kind: 'check', task });
    return new Promise((resolve) => this.#checks.set(task.taskId, resolve));
  }

  /** Gives the `onStop` hooks a moment. */
  async stop(): Promise<void> {
    this.#send({ kind: 'stop' });
    await withTimeout(this.#exited.promise, STOP_MS_MAX);
    this.kill();
  }

  kill(): void {
    this.#onEnd({ kind: 'exited', how: 'stopped' });
  }

  #receive(message: FromChecker): void {
    if (message.kind === 'loaded') {
      this.#silentMsMax = Math.max(this.#options.timeoutMs, HEARTBEAT_MS_MIN * HEARTBEATS_PER_TIMEOUT);
      this.#loaded.resolve(message.release);
    } else if (message.kind === 'unloadable') this.#failToLoad(message.message);
    else if (message.kind === 'read_child') {
      const { call, taskId } = message;
      void this.#options.readChild(taskId).then((child) => this.#send({ kind: 'child', call, child }));
    } else if (message.kind !== 'heartbeat') {
      this.#checks.get(message.taskId)?.(message.kind === 'verdict' ? message.verdict : toUnchecked(message.message));
      this.#checks.delete(message.taskId);
    }
  }

  #failToLoad(message: string): void {
    this.#loaded.reject(new ReleaseLoadError({ code: 'handlers_unusable' }, message));
  }

  #onEnd(end: ProcessEnd): void {
    if (this.end !== undefined) return;
    this.end = end;
    clearInterval(this.#timer);
    // Processes that handlers have left behind die with it.
    signalGroup(this.#child.pid, 'SIGKILL');
    for (const stream of this.#child.stdio) stream?.destroy();
    this.#failToLoad(
      end.kind === 'blocked'
        ? `The handlers did not load within ${LOAD_MS_MAX / 1000} s.`
        : `The process ended while it was loading the handlers (${end.how}).`,
    );
    for (const resolve of this.#checks.values()) resolve(undefined);
    this.#checks.clear();
    this.#exited.resolve();
  }
}
