import { type ChildProcess, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { ProcessResources } from '@reeve/agent/expire-session';
import { type Backoff, backoffMs } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { isSupervised, sendToParent } from '@reeve/command/processes/parent';
import type { Settings } from '@reeve/command/settings';

/** The first message to the watcher process. */
export interface Watched {
  readonly pid: number;
  readonly connect: string;
  readonly auth: readonly { readonly scheme: string; readonly auth: string }[];
  readonly tls: Settings['tls'];
}

/** Backoff for restarting a watcher that died. */
const backoff: Backoff = { baseMs: 100, factor: 4, ceilingMs: 60_000, jitter: 0.5 };

/**
 * Arranges for another process to expire this process's session when it dies: the parent `reeve` if there is one,
 * otherwise a dedicated watcher. The watcher runs no user code, so user code cannot crash it too.
 */
export class CrashWatch {
  readonly #settings: Pick<Settings, 'connect' | 'auth' | 'tls'>;
  #session: ProcessResources['session'] | undefined;
  #runners: readonly number[] = [];
  #watcher: ChildProcess | undefined;
  #deaths = 0;

  constructor(settings: Pick<Settings, 'connect' | 'auth' | 'tls'>) {
    this.#settings = settings;
  }

  session(session: ProcessResources['session']): void {
    this.#session = session;
    this.#notify();
  }

  runners(pids: readonly number[]): void {
    this.#runners = pids;
    this.#notify();
  }

  /** Tells the watcher that this process is exiting cleanly. */
  stop(): void {
    this.#session = undefined;
    this.#watcher?.stdin?.end('"bye"\n');
  }

  #notify(): void {
    if (this.#session === undefined) return;
    const resources: ProcessResources = { session: this.#session, runners: this.#runners };
    if (isSupervised()) void sendToParent({ kind: 'resources', resources });
    else {
      this.#watcher ??= this.#start();
      this.#watcher.stdin?.write(`${JSON.stringify(resources)}\n`);
    }
  }

  #start(): ChildProcess {
    const { connect, auth, tls } = this.#settings;
    const program = fileURLToPath(import.meta.resolve('#crash-watcher'));
    // Use a separate process group, so that killing this process's group spares the watcher.
    const watcher = spawn(process.execPath, ['--max-old-space-size=32', program], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    // Without a watcher, the session still expires after its timeout.
    watcher.on('error', () => {});
    watcher.stdin.on('error', () => {});
    watcher.once('exit', () => this.#replace());
    watcher.unref();
    const identities = auth.map(({ scheme, auth: own }) => ({ scheme, auth: Buffer.from(own).toString('base64') }));
    const watched: Watched = { pid: process.pid, connect, auth: identities, tls };
    watcher.stdin.write(`${JSON.stringify(watched)}\n`);
    return watcher;
  }

  /** The OOM killer, for example, can kill the watcher. */
  #replace(): void {
    this.#deaths += 1;
    const replacing = setTimeout(
      () => {
        this.#watcher = undefined;
        this.#notify();
      },
      backoffMs(backoff, this.#deaths, Math.random),
    );
    replacing.unref();
  }
}
