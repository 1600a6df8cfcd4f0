import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { invariant } from '@reeve/base';
import { temporaryDirectory } from '../temporary-directory.ts';
import { type ProcessExit, startProcess, type TestProcess } from '../test-process.ts';
import type { Engine } from './engine.ts';

const START_DEADLINE_MS = 60_000;

/** Server settings that a test can choose. */
export interface EngineOptions {
  /** `tickTime`. Session timeouts range from 2 to 20 ticks. Default: 500. */
  readonly tickMs?: number;
  /** Additional lines for `zoo.cfg`. */
  readonly config?: readonly string[];
  /** The server's `myid`. Default: a standalone server. */
  readonly memberId?: number;
}

interface EngineProcessOptions {
  readonly name: string;
  readonly port: number;
  readonly options: EngineOptions;
  /** Returns the argv that starts the server with this `zoo.cfg`. */
  command(configFile: string): readonly string[];
}

/** A real server process configured by a `zoo.cfg`. Its superuser is `super:test`. */
export class EngineProcess implements Engine {
  readonly name: string;
  readonly port: number;
  readonly #facts: EngineProcessOptions;
  readonly #directory = temporaryDirectory();
  #process: TestProcess | undefined;

  constructor(facts: EngineProcessOptions) {
    this.name = facts.name;
    this.port = facts.port;
    this.#facts = facts;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** The `dataDir` setting. */
  get dataDirectory(): string {
    return join(this.#directory, 'data');
  }

  /** Resolves when the current process exits. */
  get exited(): Promise<ProcessExit> | undefined {
    return this.#process?.exited;
  }

  async start(): Promise<void> {
    await this.launch();
    await this.serving();
  }

  /** Starts the process without waiting, because an ensemble member serves only once there is a quorum. */
  async launch(): Promise<void> {
    this.#process = await startProcess(this.#facts.command(this.#writeConfig()));
  }

  /** Waits until the server is serving, and returns the `Mode` that `srvr` reports. */
  async serving(): Promise<string> {
    const started = this.#process;
    invariant(started !== undefined, `${this.name} must be launched before serving() is called`);
    const awaited = { deadlineMs: START_DEADLINE_MS, what: `${this.name} on port ${this.port} serves` };
    return started.until(async () => modeIn(await fourLetterWord(this.port, 'srvr')), awaited);
  }

  /** Sends SIGTERM, then SIGKILL after `deadlineMs` (default: 5 s). */
  async stop(deadlineMs?: number): Promise<void> {
    await this.#process?.stop(deadlineMs);
  }

  async kill(): Promise<void> {
    this.#process?.kill('SIGKILL');
    await this.#process?.exited;
  }

  pause(): void {
    this.#process?.kill('SIGSTOP');
  }

  resume(): void {
    this.#process?.kill('SIGCONT');
  }

  #writeConfig(): string {
    const path = join(this.#directory, 'zoo.cfg');
    const data = this.dataDirectory;
    mkdirSync(data, { recursive: true });
    const { tickMs = 500, config = [], memberId } = this.#facts.options;
    if (memberId !== undefined) writeFileSync(join(data, 'myid'), String(memberId));
    const lines = [
      `tickTime=${tickMs}`,
      `dataDir=${data}`,
      `clientPort=${this.port}`,
      'clientPortAddress=127.0.0.1',
      // Like ZooKeeper, for the raw and third-party clients of the tests.
      'allowAnonymous=true',
      'maxClientCnxns=0',
      'admin.enableServer=false',
      '4lw.commands.whitelist=*',
      'extendedTypesEnabled=true',
      'znode.container.checkIntervalMs=500',
      // The digest of super:test.
      'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
      ...config,
    ];
    writeFileSync(path, `${lines.join('\n')}\n`);
    return path;
  }
}

/** Extracts `Mode` from a `srvr` response. Returns undefined if the server is not serving. */
export function modeIn(srvr: string): string | undefined {
  return /^Mode: (.+)$/m.exec(srvr)?.[1];
}

/** Sends a four-letter word to a port on 127.0.0.1. Returns the response, or an empty string if there is none. */
export function fourLetterWord(port: number, word: string): Promise<string> {
  return new Promise((resolve) => {
    let answer = '';
    const socket = connect(port, '127.0.0.1', () => socket.write(word));
    socket.setTimeout(2_000, () => socket.destroy());
    socket.setEncoding('utf8').on('data', (text: string) => {
      answer += text;
    });
    socket.on('error', () => {});
    socket.on('close', () => resolve(answer));
  });
}
