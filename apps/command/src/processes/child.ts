import { type ChildProcess, spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { ProcessResources } from '@reeve/agent/expire-session';
import { messageOf } from '@reeve/base';
import { signalGroup } from '@reeve/base/platform';
import { setTimeout } from '@reeve/base/timers';
import type { RunnerUser } from '@reeve/worker';
import { CliError } from '../cli-error.ts';
import { type FromParent, type Probe, parentEnvironment, type ToParent } from './parent.ts';
import { ONE_SIGNAL_MS_MAX } from './stop-signal.ts';

export interface ChildOptions {
  /** The name used in messages, such as `worker 2`. */
  readonly name: string;
  /** The arguments to `reeve`. */
  readonly args: readonly string[];
  /** Overrides for the inherited environment. `undefined` removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Where the child logs: this process's standard error, a file descriptor, or a function that reads the stream. */
  readonly log: 'inherit' | number | ((stream: Readable) => void);
  readonly user?: RunnerUser | undefined;
  /** A component of `reeve serve` connects only after this has resolved. */
  readonly turn?: Promise<unknown> | undefined;
  /** Aborted when the parent is stopping, in which case it stops its children in order. */
  readonly stop: AbortSignal;
}

/** The grace period for a child that is not ready yet, and so has nothing to shut down gracefully. */
const START_GRACE_MS = 500;

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/**
 * A `reeve` child process. It has its own process group, so Ctrl-C reaches only the parent, which stops its children in
 * order. The child exits by itself if the parent dies.
 */
export class Child {
  readonly name: string;
  /** Resolves with the child's start-up facts once it is ready. Rejects if it exits first. */
  readonly ready: Promise<Readonly<Record<string, unknown>>>;
  readonly exited: Promise<Exit>;
  readonly #process: ChildProcess;
  readonly #stop: AbortSignal;
  readonly #probes = new Map<keyof Probe, PromiseWithResolvers<unknown>>();
  #failure: CliError | undefined;
  #isReady = false;
  #hasExited = false;
  #resources: ProcessResources | undefined;

  constructor({ name, args, log, env, stop, user, turn }: ChildOptions) {
    this.#stop = stop;
    this.name = name;
    const stdio = ['ignore', 'ignore', typeof log === 'function' ? 'pipe' : log, 'ipc'] as const;
    const child = spawn(process.execPath, [fileURLToPath(import.meta.resolve('#reeve')), ...args], {
      detached: true,
      stdio: [...stdio],
      env: { ...process.env, ...parentEnvironment(), ...env },
      ...(user && { uid: user.uid, gid: user.gid }),
    });
    if (typeof log === 'function' && child.stderr) log(child.stderr);
    this.#process = child;
    this.exited = new Promise((resolve) => {
      child.once('error', () => resolve({ code: null, signal: null }));
      child.once('exit', (code, signal) => resolve({ code, signal }));
    });
    void this.exited.then(() => {
      this.#hasExited = true;
      for (const { resolve } of this.#probes.values()) resolve(undefined);
    });
    this.ready = this.#readiness(child, turn);
    this.ready.then(
      () => {
        this.#isReady = true;
      },
      // Callers that do not await `ready` see the failure through `exited`.
      () => {},
    );
  }

  /** The session and runner processes to clean up if the child dies. */
  get resources(): ProcessResources | undefined {
    return this.#resources;
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  get hasExited(): boolean {
    return this.#hasExited;
  }

  get isReady(): boolean {
    return this.#isReady && !this.#hasExited;
  }

  /** The error that the child has reported before it exited. */
  get failure(): CliError | undefined {
    return this.#failure;
  }

  /**
   * Resolves with undefined if the child has no answer or exits. Callers share the request in flight, so a child that
   * hangs has at most one for each topic.
   */
  probe<Topic extends keyof Probe>(topic: Topic): Promise<Awaited<ReturnType<Probe[Topic]>> | undefined> {
    if (!this.isReady) return Promise.resolve(undefined);
    if (!this.#probes.has(topic)) {
      this.#probes.set(topic, Promise.withResolvers());
      this.#send({ kind: 'probe', topic });
    }
    return this.#probes.get(topic)?.promise as Promise<Awaited<ReturnType<Probe[Topic]>> | undefined>;
  }

  /** Kills the child and its process group. */
  kill(): void {
    if (!this.#hasExited) signalGroup(this.#process.pid, 'SIGKILL');
  }

  /** Requests a graceful shutdown, and kills the child after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    this.#send({ kind: 'stop' });
    const timer = setTimeout(() => this.kill(), this.#isReady ? graceMs : Math.min(graceMs, START_GRACE_MS));
    await this.exited;
    clearTimeout(timer);
  }

  #send(message: FromParent): void {
    // A send error means that the child has already exited.
    if (this.#process.connected) this.#process.send(message, () => {});
  }

  /**
   * Stops a child that has received a stop signal. If the parent receives one too, its ordered shutdown does that
   * instead.
   */
  #onSignalled(): void {
    setTimeout(() => {
      if (!this.#stop.aborted) this.#send({ kind: 'stop' });
    }, ONE_SIGNAL_MS_MAX);
  }

  #readiness(child: ChildProcess, turn: ChildOptions['turn']): Promise<Readonly<Record<string, unknown>>> {
    return new Promise((resolve, reject) => {
      child.on('message', (message: ToParent) => {
        if (message.kind === 'ready') return resolve(message.facts);
        if (message.kind === 'signalled') return this.#onSignalled();
        if (message.kind === 'loaded') return void Promise.resolve(turn).then(() => this.#send({ kind: 'start' }));
        if (message.kind === 'probed') {
          this.#probes.get(message.topic)?.resolve(message.answer);
          return void this.#probes.delete(message.topic);
        }
        if (message.kind === 'resources') {
          this.#resources = message.resources;
          return;
        }
        const { exitCode, advice, message: reason } = message.report;
        const facts = { code: 'child_failed', exitCode, ...(advice === undefined ? {} : { advice }) } as const;
        this.#failure = new CliError(facts, `${this.name}: ${reason}`);
        reject(this.#failure);
      });
      child.once('error', (error) => reject(failure(`Failed to start ${this.name}: ${messageOf(error)}`)));
      void this.exited.then(({ code, signal }) => {
        reject(failure(`${this.name} exited before it was ready (${signal ?? `exit code ${code}`})`));
      });
    });
  }
}

function failure(message: string): CliError {
  return new CliError({ code: 'child_failed' }, message);
}
