import { fileURLToPath } from 'node:url';
import { compileProgram } from '../../json-lines/compile-program.ts';
import { JsonLineProcess, type JsonRequest } from '../../json-lines/json-line-process.ts';
import { classPath, javaFlags } from '../java.ts';

const MS_PER_S = 1000;

export type Library = 'curator' | 'kazoo' | 'reeve';

export interface MemberOptions {
  /** `host:port` of the server. */
  readonly address: string;
  readonly sessionMs: number;
  /** The directory of the compiled Java programs. */
  readonly classes: string;
}

const ours = compileProgram(new URL('./reeve/main.ts', import.meta.url));
const kazoos = fileURLToPath(new URL('../kazoo/company.py', import.meta.url));

const commands: Readonly<Record<Library, (options: MemberOptions) => readonly string[]>> = {
  curator: ({ address, sessionMs, classes }) => {
    const path = `${classes}:${classPath}`;
    return ['java', ...javaFlags, '-cp', path, 'interop.Company', address, String(sessionMs)];
  },
  kazoo: ({ address, sessionMs }) => ['/usr/bin/python3', '-B', kazoos, address, String(sessionMs / MS_PER_S)],
  reeve: ({ address, sessionMs }) => [process.execPath, ours, address, String(sessionMs)],
};

/** A client process that runs one library's recipes on request. */
export class Member {
  readonly library: Library;
  readonly #process: JsonLineProcess;
  #tools = 0;

  private constructor(library: Library, process: JsonLineProcess) {
    this.library = library;
    this.#process = process;
  }

  /** Starts the process and opens its session. It is killed after the test file. */
  static async start(library: Library, options: MemberOptions): Promise<Member> {
    return new Member(library, await JsonLineProcess.start(library, commands[library](options)));
  }

  /** Opens a recipe of the library at a path. */
  async open(kind: string, path: string, options: JsonRequest = {}): Promise<Tool> {
    this.#tools += 1;
    const tool = new Tool(this.#process, `${kind}-${this.#tools}`);
    await tool.ask('open', { ...options, kind, path });
    return tool;
  }

  /** Sends SIGKILL. */
  kill(): Promise<void> {
    return this.#process.kill();
  }
}

/** One recipe on one path in a client process. It runs requests in order. */
export class Tool {
  readonly #process: JsonLineProcess;
  readonly #name: string;

  constructor(process: JsonLineProcess, name: string) {
    this.#process = process;
    this.#name = name;
  }

  /** Resolves with the response. An acquire blocks for as long as another client holds the lock. */
  ask(what: string, told: JsonRequest = {}): Promise<unknown> {
    return this.#process.ask({ ...told, tool: this.#name, what });
  }
}
