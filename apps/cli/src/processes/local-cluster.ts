import { join } from 'node:path';
import type { Life } from '@reeve/agent/end-life';
import { messageOf } from '@reeve/base';
import getPort from 'get-port';
import { clientTls } from '../input/tls-files.ts';
import { identityEnvironment, type LogLevel, type Settings } from '../settings.ts';
import { CONSOLE_PORT } from './console-port.ts';
import { type KeptEvent, KeptProcess } from './supervised-process.ts';

/** All of Reeve on one machine. */
export interface BoxOptions {
  readonly dataDir: string;
  readonly port: number;
  readonly host: string;
  readonly masters: number;
  readonly workers: number;
  readonly slots: number;
  /** In place of slots: attempts of handlers share processes. */
  readonly concurrency?: number;
  readonly queues: readonly string[];
  readonly handlers: readonly string[];
  /** Loads handlers again as soon as their files change. */
  readonly watch?: true;
  readonly commands: 'allowed' | 'refused';
  /** As whom tasks run; as ourselves unless given. */
  readonly runAs?: { readonly name: string };
  /** Who masters and workers are; with a certificate, the coordinator serves TLS by the same one. */
  readonly auth: Settings['auth'];
  readonly tls: Settings['tls'];
  /** The port of the web console; `any` prefers the usual one. */
  readonly consolePort?: number | 'any';
  /** Whom the console may tell of something beside the public internet. */
  readonly notifyTo?: readonly string[];
  /** Where pages may come from that use its API. */
  readonly allowOrigin?: readonly string[];
  readonly logLevel: LogLevel;
  /** Fires when all of it is to stop. */
  readonly stop: AbortSignal;
}

/** Workers may finish what they run for so long when the box is stopped. */
const DRAIN = '5s';
/** How long each kind of process has to end, milliseconds. */
const graceMs = { console: 2_000, worker: 8_000, agent: 11_000, master: 3_000, coordinator: 5_000 };

const CONSOLE_HOST = '127.0.0.1';

/** A coordinator, masters and workers as processes of their own, kept alive. */
export class Box {
  readonly #options: BoxOptions;
  readonly #onEvent: (event: KeptEvent) => void;
  #coordinator: KeptProcess | undefined;
  #masters: readonly KeptProcess[] = [];
  #workers: readonly KeptProcess[] = [];
  /** Runs the workers of fleets, where there are any. */
  #agent: KeptProcess | undefined;
  #console: KeptProcess | undefined;
  #consoleLink: string | undefined;
  #port: number;

  constructor(options: BoxOptions, onEvent: (event: KeptEvent) => void) {
    this.#options = options;
    this.#onEvent = onEvent;
    this.#port = options.port;
  }

  /** Where clients find it; known once `start` has resolved. */
  get connect(): string {
    return `${this.#options.host === '*' ? '127.0.0.1' : this.#options.host}:${this.#port}`;
  }

  /** Lets in whoever opens it; none where no console runs. */
  get consoleLink(): string | undefined {
    return this.#consoleLink;
  }

  /** Starts the coordinator, then masters and workers; resolves when all of them serve, or all of it is to stop. */
  async start(): Promise<void> {
    this.#coordinator = this.#keep('coordinator', () => this.#coordinatorArgs());
    const { port } = await this.#coordinator.ready();
    this.#port = Number(port);
    if (this.#options.stop.aborted) return;
    this.#masters = this.#several(this.#options.masters, 'master', (name) => this.#masterArgs(name));
    this.#workers = this.#several(this.#options.workers, 'worker', (name) => this.#workerArgs(name));
    const withConsole = this.#startConsole();
    await Promise.all([...this.#masters, ...this.#workers].map((kept) => kept.ready()));
    await withConsole;
    // Nobody waits for it: a fleet is for later.
    this.#agent = this.#keep('agent', () => this.#agentArgs());
    this.#agent.ready().catch((error: unknown) => this.#tellNotStarted('agent', messageOf(error)));
  }

  /** Ends all of them: workers first, so that they can hand back what they have not started. */
  async stop(): Promise<void> {
    const workers = this.#workers.map((worker) => worker.stop(graceMs.worker));
    await Promise.all([...workers, this.#console?.stop(graceMs.console), this.#agent?.stop(graceMs.agent)]);
    await Promise.all(this.#masters.map((master) => master.stop(graceMs.master)));
    await this.#coordinator?.stop(graceMs.coordinator);
  }

  /** Ends all of them at once, but for the agent: it ends the workers of fleets, and itself, as soon as this process is gone. */
  kill(): void {
    for (const kept of [...this.#workers, ...this.#masters]) kept.kill();
    this.#console?.kill();
    this.#coordinator?.kill();
  }

  /** Tasks run without it: that it does not start is told, and no more. */
  async #startConsole(): Promise<void> {
    const { consolePort } = this.#options;
    if (consolePort === undefined) return;
    const usual = { host: CONSOLE_HOST, port: CONSOLE_PORT };
    let failure = await this.#tryConsole(consolePort === 'any' ? await getPort(usual) : consolePort);
    // Another Reeve that was started at the same moment may have taken the usual port since.
    const isAgain = failure !== undefined && consolePort === 'any' && !this.#options.stop.aborted;
    if (isAgain) failure = await this.#tryConsole(await getPort({ host: CONSOLE_HOST }));
    if (failure !== undefined) this.#tellNotStarted('console', failure);
  }

  /** Whoever has stopped all of it needs no word of what was still starting. */
  #tellNotStarted(name: string, reason: string): void {
    if (!this.#options.stop.aborted) this.#onEvent({ kind: 'not_started', name, reason });
  }

  /** Says why it does not start. The port was chosen once: links are to hold when it is started again. */
  async #tryConsole(port: number): Promise<string | undefined> {
    const { dataDir, notifyTo = [], allowOrigin = [] } = this.#options;
    const place = ['--port', String(port), '--host', CONSOLE_HOST, '--key-file', join(dataDir, 'console-key')];
    const told = notifyTo.length === 0 ? [] : ['--notify-to', ...notifyTo];
    const pages = allowOrigin.length === 0 ? [] : ['--allow-origin', ...allowOrigin];
    this.#console = this.#keep('console', () => ['console', '--connect', this.connect, ...place, ...told, ...pages]);
    try {
      this.#consoleLink = String((await this.#console.ready()).console);
      return undefined;
    } catch (error) {
      return messageOf(error);
    }
  }

  #several(count: number, kind: string, args: (name: string) => readonly string[]): readonly KeptProcess[] {
    return Array.from({ length: count }, (_, at) => {
      const name = `${kind}-${at + 1}`;
      return this.#keep(name, () => args(name));
    });
  }

  #keep(name: string, args: () => readonly string[]): KeptProcess {
    // What one shell asks for is not where everything lives.
    const env = { ...identityEnvironment(this.#options), REEVE_NAMESPACE: undefined };
    const child = () => ({
      name,
      args: [...args(), '--log-level', this.#options.logLevel],
      log: 'inherit' as const,
      env,
      stop: this.#options.stop,
    });
    return new KeptProcess({ child, onEvent: this.#onEvent, onDead: (life) => void this.#endLife(life) });
  }

  /** Its tasks move on, or the next master takes over, at once. Where that fails, they do when its session expires. */
  async #endLife(life: Life): Promise<void> {
    const { endLife } = await import('@reeve/agent/end-life');
    const { auth, tls } = this.#options;
    await endLife(life, { servers: this.connect, auth, ...clientTls(tls) }).catch(() => undefined);
  }

  #coordinatorArgs(): readonly string[] {
    const { dataDir, host, tls } = this.#options;
    const place = ['--data-dir', dataDir, '--port', String(this.#port), '--host', host];
    const files = { '--tls-ca': tls?.ca, '--tls-cert': tls?.cert, '--tls-key': tls?.key };
    const given = Object.entries(files).flatMap(([name, file]) => (file === undefined ? [] : [name, file]));
    return ['coordinator', ...place, ...given];
  }

  #masterArgs(name: string): readonly string[] {
    return ['master', '--connect', this.connect, '--name', name];
  }

  #agentArgs(): readonly string[] {
    const directory = join(this.#options.dataDir, 'agent');
    const limits = ['--stop-workers', DRAIN, '--finish-once', DRAIN];
    return ['agent', '--connect', this.connect, '--data-dir', directory, ...limits];
  }

  #workerArgs(name: string): readonly string[] {
    const { slots, concurrency, queues, handlers, watch, commands, runAs } = this.#options;
    const places = concurrency === undefined ? ['--slots', String(slots)] : ['--concurrency', String(concurrency)];
    return [
      ...['worker', '--connect', this.connect, '--name', name, ...places, '--drain', DRAIN],
      ...['--queues', ...queues],
      ...(handlers.length > 0 ? ['--handlers', ...handlers] : []),
      ...(watch === true ? ['--watch'] : []),
      ...(commands === 'allowed' ? ['--commands'] : []),
      ...(runAs === undefined ? [] : ['--run-as', runAs.name]),
    ];
  }
}
