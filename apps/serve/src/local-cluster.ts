import { existsSync } from 'node:fs';
import { messageOf } from '@reeve/base';
import { isLoopback } from '@reeve/command/input/listen-host';
import { Child, type ChildOptions } from '@reeve/command/processes/child';
import { CONSOLE_PORT } from '@reeve/command/processes/console-port';
import { endDeadSession } from '@reeve/command/processes/end-dead-session';
import { makeDataDirectory } from '@reeve/command/processes/make-data-directory';
import { SupervisedProcess, type SupervisorEvent } from '@reeve/command/processes/supervised-process';
import { identityEnvironment, type LogLevel, type Settings } from '@reeve/command/settings';
import getPort from 'get-port';
import { type DataLayout, locateData } from './data-layout.ts';

export interface LocalClusterOptions {
  readonly dataDir: string;
  readonly port: number;
  readonly host: string;
  /** The coordinator's JAAS file. */
  readonly jaas?: string;
  readonly allowAnonymous?: true;
  readonly masters: number;
  readonly workers: number;
  readonly slots: number;
  /** Replaces `slots`; attempts then share processes. */
  readonly concurrency?: number;
  readonly queues?: readonly string[];
  readonly handlers: readonly string[];
  /** Reload handlers when their files change. */
  readonly watch?: true;
  readonly commands: 'allowed' | 'refused';
  /** The user that tasks run as. Defaults to the current user. */
  readonly runAs?: { readonly name: string };
  /** Credentials of masters and workers. With `tls`, the coordinator serves the same certificate. */
  readonly auth: Settings['auth'];
  readonly tls: Settings['tls'];
  /** Whether to archive finished tasks to SQLite. */
  readonly history: boolean;
  /** The console port. `any` prefers the default port. */
  readonly consolePort?: number | 'any';
  /** Private hosts and networks that webhooks may call. */
  readonly notifyTo?: readonly string[];
  /** CORS origins for the HTTP API. */
  readonly allowOrigin?: readonly string[];
  readonly logLevel: LogLevel;
  /** Aborted on shutdown. */
  readonly stop: AbortSignal;
}

/** Graceful shutdown timeout for running tasks. */
const DRAIN = '5s';
/** Workers exit after `DRAIN`, unless they are finishing an at-most-once task. */
const TASKS_MS = 3_620_000;
/** Shutdown grace period for each kind of process. */
const graceMs = {
  console: 2_000,
  worker: TASKS_MS,
  agent: TASKS_MS,
  history: 5_000,
  master: 3_000,
  coordinator: 5_000,
};

const CONSOLE_HOST = '127.0.0.1';

/** Runs and supervises a coordinator, masters, workers, an agent, history and a console as child processes. */
export class LocalCluster {
  readonly #options: LocalClusterOptions;
  readonly #onEvent: (event: SupervisorEvent) => void;
  readonly #layout: DataLayout;
  #coordinator: SupervisedProcess | undefined;
  #masters: readonly SupervisedProcess[] = [];
  #workers: readonly SupervisedProcess[] = [];
  #agent: SupervisedProcess | undefined;
  #console: SupervisedProcess | undefined;
  #history: SupervisedProcess | Child | undefined;
  #consoleLink: string | undefined;
  #port: number;

  constructor(options: LocalClusterOptions, onEvent: (event: SupervisorEvent) => void) {
    this.#options = options;
    this.#onEvent = onEvent;
    this.#layout = locateData({ dataDir: options.dataDir });
    this.#port = options.port;
  }

  /** The connect string. Valid once `start` has resolved. */
  get connect(): string {
    return `${this.#options.host === '*' ? '127.0.0.1' : this.#options.host}:${this.#port}`;
  }

  /** The sign-in link, if a console is running. */
  get consoleLink(): string | undefined {
    return this.#consoleLink;
  }

  /**
   * Starts the coordinator, then the other processes. Resolves when they are ready, or on shutdown.
   * It starts none during a shutdown, because `stop` may have passed it already.
   */
  async start(): Promise<void> {
    makeDataDirectory(this.#layout.dataDir);
    this.#coordinator = this.#supervise('coordinator', () => this.#coordinatorArgs());
    const { port } = await this.#coordinator.ready();
    this.#port = Number(port);
    if (this.#options.stop.aborted) return;
    this.#masters = this.#superviseMany(this.#options.masters, 'master', (name) => this.#masterArgs(name));
    this.#workers = this.#superviseMany(this.#options.workers, 'worker', (name) => this.#workerArgs(name));
    const optional = [this.#startConsole(), this.#options.history ? this.#startHistory() : this.#disableHistory()];
    await Promise.all([...this.#masters, ...this.#workers].map((child) => child.ready()));
    await Promise.all(optional);
    if (this.#options.stop.aborted) return;
    // The agent is only needed for fleets, so do not wait for it.
    this.#agent = this.#supervise('agent', () => this.#agentArgs());
    this.#agent.ready().catch((error: unknown) => this.#reportStartFailure('agent', messageOf(error)));
  }

  /** Stops the workers first, so that they can requeue the tasks they have not started. */
  async stop(): Promise<void> {
    const workers = this.#workers.map((worker) => worker.stop(graceMs.worker));
    await Promise.all([...workers, this.#console?.stop(graceMs.console), this.#agent?.stop(graceMs.agent)]);
    const masters = this.#masters.map((master) => master.stop(graceMs.master));
    await Promise.all([...masters, this.#history?.stop(graceMs.history)]);
    await this.#coordinator?.stop(graceMs.coordinator);
  }

  /** Kills all processes except the agent, which stops its fleet workers and exits once this process is gone. */
  kill(): void {
    for (const child of [...this.#workers, ...this.#masters]) child.kill();
    this.#console?.kill();
    this.#history?.kill();
    this.#coordinator?.kill();
  }

  /** Tasks do not need the console, so a start-up failure is only reported. */
  async #startConsole(): Promise<void> {
    const { consolePort } = this.#options;
    if (consolePort === undefined) return;
    const usual = { host: CONSOLE_HOST, port: CONSOLE_PORT };
    let failure = await this.#tryConsole(consolePort === 'any' ? await getPort(usual) : consolePort);
    // Another `reeve up` may have taken the default port in the meantime.
    if (failure !== undefined && consolePort === 'any')
      failure = await this.#tryConsole(await getPort({ host: CONSOLE_HOST }));
    if (failure !== undefined) this.#reportStartFailure('console', failure);
  }

  /** Tasks do not need history, so a start-up failure is only reported. */
  async #startHistory(): Promise<void> {
    const history = this.#supervise('history', () => this.#historyArgs());
    this.#history = history;
    await history.ready().catch((error: unknown) => this.#reportStartFailure('history', messageOf(error)));
  }

  /**
   * Disables the history of an earlier run, or retention and queries would keep waiting for it. The database stays on
   * disk.
   */
  async #disableHistory(): Promise<void> {
    if (!existsSync(this.#layout.historyDir)) return;
    const child = new Child(this.#toChildOptions('history', ['history', 'disable', '--connect', this.connect]));
    this.#history = child;
    await child.exited;
  }

  /** Start-up failures during shutdown are not worth reporting. */
  #reportStartFailure(name: string, reason: string): void {
    if (!this.#options.stop.aborted) this.#onEvent({ kind: 'not_started', name, reason });
  }

  /** Returns the error message on failure. The port stays fixed, so that links survive a restart. */
  async #tryConsole(port: number): Promise<string | undefined> {
    if (this.#options.stop.aborted) return undefined;
    const { notifyTo = [], allowOrigin = [] } = this.#options;
    const place = ['--port', String(port), '--host', CONSOLE_HOST, '--key-file', this.#layout.consoleKey];
    const notifyArgs = notifyTo.length === 0 ? [] : ['--notify-to', ...notifyTo];
    const originArgs = allowOrigin.length === 0 ? [] : ['--allow-origin', ...allowOrigin];
    this.#console = this.#supervise('console', () => [
      'console',
      '--connect',
      this.connect,
      ...place,
      ...notifyArgs,
      ...originArgs,
    ]);
    try {
      this.#consoleLink = String((await this.#console.ready()).console);
      return undefined;
    } catch (error) {
      return messageOf(error);
    }
  }

  #superviseMany(count: number, kind: string, args: (name: string) => readonly string[]): readonly SupervisedProcess[] {
    return Array.from({ length: count }, (_, at) => {
      const name = `${kind}-${at + 1}`;
      return this.#supervise(name, () => args(name));
    });
  }

  #toChildOptions(name: string, args: readonly string[]): ChildOptions {
    const { logLevel, stop } = this.#options;
    // The namespace selected in the user's shell must not apply to the cluster.
    const env = { ...identityEnvironment(this.#options), REEVE_NAMESPACE: undefined };
    return { name, args: [...args, '--log-level', logLevel], log: 'inherit', env, stop };
  }

  #supervise(name: string, args: () => readonly string[]): SupervisedProcess {
    return new SupervisedProcess({
      child: () => this.#toChildOptions(name, args()),
      onEvent: this.#onEvent,
      onDead: (resources) => void endDeadSession(resources, { ...this.#options, connect: this.connect }),
    });
  }

  #coordinatorArgs(): readonly string[] {
    const { dataDir, host, tls, jaas, allowAnonymous } = this.#options;
    const place = ['--data-dir', dataDir, '--port', String(this.#port), '--host', host];
    const files = { '--jaas': jaas, '--tls-ca': tls?.ca, '--tls-cert': tls?.cert, '--tls-key': tls?.key };
    const given = Object.entries(files).flatMap(([name, file]) => (file === undefined ? [] : [name, file]));
    return ['coordinator', ...place, ...given, ...(allowAnonymous ? ['--allow-anonymous'] : [])];
  }

  #historyArgs(): readonly string[] {
    const { host, tls } = this.#options;
    const place = ['--data-dir', this.#layout.historyDir, '--port', '0', '--host', host];
    const isSecure = !isLoopback(host) && tls?.cert !== undefined && tls.key !== undefined;
    const security = isSecure ? ['--cert-file', `${tls.cert}`, '--key-file', `${tls.key}`] : ['--plain'];
    return ['history', '--connect', this.connect, ...place, ...security];
  }

  #masterArgs(name: string): readonly string[] {
    return ['master', '--connect', this.connect, '--name', name];
  }

  #agentArgs(): readonly string[] {
    const directory = this.#layout.agentDir;
    return ['agent', '--connect', this.connect, '--data-dir', directory, '--stop-workers', DRAIN];
  }

  #workerArgs(name: string): readonly string[] {
    const { slots, concurrency, queues, handlers, watch, commands, runAs } = this.#options;
    const places = concurrency === undefined ? ['--slots', String(slots)] : ['--concurrency', String(concurrency)];
    return [
      ...['worker', '--connect', this.connect, '--name', name, ...places, '--drain', DRAIN],
      ...(queues === undefined ? [] : ['--queues', ...queues]),
      ...(handlers.length > 0 ? ['--handlers', ...handlers] : []),
      ...(watch === true ? ['--watch'] : []),
      ...(commands === 'allowed' ? ['--commands'] : []),
      ...(runAs === undefined ? [] : ['--run-as', runAs.name]),
    ];
  }
}
