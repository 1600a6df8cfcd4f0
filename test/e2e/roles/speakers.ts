import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Reeve } from '@reeve/sdk';
import { temporaryDirectory } from '@reeve/testkit';
import { compileProgram } from '../../told/compile-program.ts';
import { ToldProcess } from '../../told/told-process.ts';
import { findProgramChunk } from '../bundle.ts';
import { type CommandRow, PREPARATIONS } from './commands.ts';
import type { CommandEnd } from './obey-lines.ts';
import { authOf, EVERYBODY, type Stage } from './stage.ts';

const FILES = {
  'flow.yaml': 'steps: { never: { when: { value: 1, equals: 2 }, task: { argv: ["true"] } } }\n',
  'schedules.yaml': 'applied:\n  every: 1h\n  task: { argv: ["true"] }\n',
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

const obeyLines = compileProgram(new URL('./obey-lines.ts', import.meta.url));

/** Gives a command, in which `{role}` and the like stand for what is known. */
type Speak = (
  line: string,
  options?: { readonly until?: RegExp | undefined; readonly role?: string },
) => Promise<CommandEnd>;

/** Gives commands as the one or the other. */
export class Speakers {
  readonly #stage: Stage;
  readonly #files = temporaryDirectory();
  readonly #known = new Map<string, Speak>();

  constructor(stage: Stage) {
    this.#stage = stage;
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(this.#files, name), text);
  }

  /** Has an operator make what all others are to look at, and to try to change. */
  async prepare(): Promise<void> {
    const operator = await this.#speakerOf('operator');
    for (const line of PREPARATIONS) {
      for (const role of line.includes('{role}') ? EVERYBODY : ['operator']) {
        const { exitCode, said } = await operator(line, { role });
        if (exitCode !== 0) throw new Error(`"reeve ${line}" ended with ${exitCode}: ${said}`);
      }
    }
  }

  /** Has everybody give each of these commands, and says with what it ended: by command, and by role. */
  async giveAll(rows: readonly CommandRow[]): Promise<readonly ReadonlyMap<string, CommandEnd>[]> {
    const ends = rows.map(() => new Map<string, CommandEnd>());
    const giveAs = async (role: string) => {
      const speak = await this.#speakerOf(role);
      for (const [at, [command, , words, how]] of rows.entries()) {
        const line = words === undefined ? command : `${command} ${words}`;
        ends[at]?.set(role, await speak(line, { until: how?.until }));
      }
    };
    // Masters may do some of what operators do: what others are refused must still be there to do.
    await Promise.all(EVERYBODY.filter((role) => role !== 'master' && role !== 'operator').map(giveAs));
    await giveAs('master');
    await giveAs('operator');
    return ends;
  }

  async #speakerOf(role: string): Promise<Speak> {
    const speak = this.#known.get(role) ?? (await this.#newSpeaker(role));
    this.#known.set(role, speak);
    return speak;
  }

  async #newSpeaker(own: string): Promise<Speak> {
    const { address: connect, sessions, done } = this.#stage;
    const submitter = sessions.get('submitter') as Reeve;
    const { taskId: waiting } = await submitter.submit('nothing', null, { queue: 'nobody' });
    const env = { REEVE_CONNECT: connect, REEVE_AUTH: authOf(own), REEVE_LOG_LEVEL: 'warn' };
    const told = await ToldProcess.start(own, [process.execPath, obeyLines, findProgramChunk()]);
    return (line, { until, role = own } = {}) => {
      const known = { role, files: this.#files, done, waiting, connect };
      const words = line.split(' ').map((word) => filledIn(word, known));
      return told.ask({ words, env, ...(until && { until: until.source }) }) as Promise<CommandEnd>;
    };
  }
}

function filledIn(word: string, known: Readonly<Record<string, string>>): string {
  return word.replace(/\{(\w+)\}/g, (all, name: string) => known[name] ?? all);
}
