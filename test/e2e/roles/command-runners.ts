import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Reeve } from '@reeve/sdk';
import { temporaryDirectory } from '@reeve/testkit';
import { compileProgram } from '../../json-lines/compile-program.ts';
import { JsonLineProcess } from '../../json-lines/json-line-process.ts';
import { findProgramChunk } from '../bundle.ts';
import type { CommandEnd } from './command-server.ts';
import { type CommandRow, PREPARATIONS } from './commands.ts';
import { authOf, EVERYBODY, type Stage } from './stage.ts';

const FILES = {
  'flow.yaml': 'steps: { never: { when: { value: 1, equals: 2 }, task: { argv: ["true"] } } }\n',
  'schedules.yaml': 'applied:\n  every: 1h\n  task: { argv: ["true"] }\n',
  'handlers.mjs': 'export function idle() {}\n',
  crontab: '0 3 * * * true\n',
  'fleet.yaml': 'fleet: idle\ncommands: true\ncount: 0\n',
  'other-fleet.yaml': 'fleet: other\ncommands: true\ncount: 0\n',
  znodes: [
    { kind: 'reeve-znodes', version: 1, path: '/known', exportedAt: '2026-01-01T00:00:00.000Z' },
    { path: '', data: 'text' },
    { kind: 'end', znodes: 1 },
  ]
    .map((line) => `${JSON.stringify(line)}\n`)
    .join(''),
};

const commandServer = compileProgram(new URL('./command-server.ts', import.meta.url));

/** Runs a command line after substituting placeholders such as `{role}`. */
type RunCommand = (
  line: string,
  options?: { readonly until?: RegExp | undefined; readonly role?: string },
) => Promise<CommandEnd>;

/** Runs commands under each role. */
export class CommandRunners {
  readonly #stage: Stage;
  readonly #files = temporaryDirectory();
  readonly #known = new Map<string, RunCommand>();

  constructor(stage: Stage) {
    this.#stage = stage;
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(this.#files, name), text);
  }

  /** Creates the fixtures as an operator. */
  async prepare(): Promise<void> {
    const operator = await this.#runnerFor('operator');
    for (const line of PREPARATIONS) {
      for (const role of line.includes('{role}') ? EVERYBODY : ['operator']) {
        const { exitCode, said } = await operator(line, { role });
        if (exitCode !== 0) throw new Error(`"reeve ${line}" ended with ${exitCode}: ${said}`);
      }
    }
  }

  /** Runs each command under every role. Returns the results by command and role. */
  async runAll(rows: readonly CommandRow[]): Promise<readonly ReadonlyMap<string, CommandEnd>[]> {
    const ends = rows.map(() => new Map<string, CommandEnd>());
    const runAs = async (role: string) => {
      const run = await this.#runnerFor(role);
      for (const [at, [command, , words, how]] of rows.entries()) {
        const line = words === undefined ? command : `${command} ${words}`;
        ends[at]?.set(role, await run(line, { until: how?.until }));
      }
    };
    // Masters and operators run last, because they delete things that the other roles must still be refused.
    await Promise.all(EVERYBODY.filter((role) => role !== 'master' && role !== 'operator').map(runAs));
    await runAs('master');
    await runAs('operator');
    return ends;
  }

  async #runnerFor(role: string): Promise<RunCommand> {
    const run = this.#known.get(role) ?? (await this.#startRunner(role));
    this.#known.set(role, run);
    return run;
  }

  async #startRunner(own: string): Promise<RunCommand> {
    const { address: connect, sessions, done } = this.#stage;
    const submitter = sessions.get('submitter') as Reeve;
    const { taskId: waiting } = await submitter.submit('nothing', null, { queue: 'nobody' });
    const env = { REEVE_CONNECT: connect, REEVE_AUTH: authOf(own), REEVE_LOG_LEVEL: 'warn' };
    const server = await JsonLineProcess.start(own, [process.execPath, commandServer, findProgramChunk()]);
    return (line, { until, role = own } = {}) => {
      const known = { role, files: this.#files, done, waiting, connect };
      const words = line.split(' ').map((word) => substitute(word, known));
      return server.ask({ words, env, ...(until && { until: until.source }) }) as Promise<CommandEnd>;
    };
  }
}

function substitute(word: string, known: Readonly<Record<string, string>>): string {
  return word.replace(/\{(\w+)\}/g, (all, name: string) => known[name] ?? all);
}
