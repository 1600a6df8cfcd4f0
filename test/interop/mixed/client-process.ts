import { fileURLToPath } from 'node:url';
import { compileProgram } from '../../json-lines/compile-program.ts';
import { JsonLineProcess, type JsonRequest } from '../../json-lines/json-line-process.ts';
import { classPath, javaFlags } from '../java/java.ts';

const MS_PER_S = 1000;

export type Library = 'curator' | 'kazoo' | 'reeve';

export interface ClientProcessOptions {
  /** `host:port` of the server. */
  readonly address: string;
  readonly sessionMs: number;
  /** The directory of the compiled Java programs. */
  readonly classes: string;
}

const ours = compileProgram(new URL('./reeve/main.ts', import.meta.url));
const kazoos = fileURLToPath(new URL('../kazoo/mixed_client.py', import.meta.url));

const commands: Readonly<Record<Library, (options: ClientProcessOptions) => readonly string[]>> = {
  curator: ({ address, sessionMs, classes }) => {
    const path = `${classes}:${classPath}`;
    return ['java', ...javaFlags, '-cp', path, 'interop.MixedClient', address, String(sessionMs)];
  },
  kazoo: ({ address, sessionMs }) => ['/usr/bin/python3', '-B', kazoos, address, String(sessionMs / MS_PER_S)],
  reeve: ({ address, sessionMs }) => [process.execPath, ours, address, String(sessionMs)],
};

/** A client process that runs one library's recipes on request. */
export class ClientProcess {
  readonly library: Library;
  readonly #process: JsonLineProcess;
  #handles = 0;

  private constructor(library: Library, process: JsonLineProcess) {
    this.library = library;
    this.#process = process;
  }

  /** Starts the process and opens its session. It is killed after the test file. */
  static async start(library: Library, options: ClientProcessOptions): Promise<ClientProcess> {
    return new ClientProcess(library, await JsonLineProcess.start(library, commands[library](options)));
  }

  /** Opens a recipe of the library at a path. */
  async open(kind: string, path: string, options: JsonRequest = {}): Promise<RecipeHandle> {
    this.#handles += 1;
    const handle = new RecipeHandle(this.#process, `${kind}-${this.#handles}`);
    await handle.ask('open', { ...options, kind, path });
    return handle;
  }

  /** Sends SIGKILL. */
  kill(): Promise<void> {
    return this.#process.kill();
  }
}

/** One recipe on one path in a client process. It runs requests in order. */
export class RecipeHandle {
  readonly #process: JsonLineProcess;
  readonly #name: string;

  constructor(process: JsonLineProcess, name: string) {
    this.#process = process;
    this.#name = name;
  }

  /** Resolves with the response. An acquire blocks for as long as another client holds the lock. */
  ask(what: string, request: JsonRequest = {}): Promise<unknown> {
    return this.#process.ask({ ...request, handle: this.#name, what });
  }
}
