import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { describe } from '@jest/globals';
import { startProcess, TestkitError, type TestProcess } from '@reeve/testkit';
import { type FaultRequest, type Served, ServerUnderTest } from './server-under-test.ts';

/** The deadline for one case of a test program in another language. */
export const CASE_DEADLINE_MS = 150_000;

/** A test program in another language. */
export interface ForeignProgram {
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The server under test, which the program may ask to stop and start. */
  readonly engine: Served;
}

/**
 * Collects the results of a test program in another language. The program writes JSON lines: `{"case": name}` for a
 * pass and `{"case": name, "why": text}` for a failure. `{"engine": "stop" | "start" | "kill" | "pause" | "resume"}`
 * requests a fault and is answered with the line `done`. In an ensemble the fault hits the leader, or the member whose
 * address is in `at`. Other lines are ignored.
 */
export class ForeignCases {
  readonly #outcomes = new Map<string, string>();
  #process: TestProcess | undefined;

  /** Starts the program. It is killed after the test file. */
  static async start({ argv, env = {}, engine }: ForeignProgram): Promise<ForeignCases> {
    const cases = new ForeignCases();
    const server = new ServerUnderTest(engine);
    const answer = (line: string) => cases.#hear(line, server);
    cases.#process = await startProcess(argv, { env, answer });
    return cases;
  }

  /** Waits for a case, and returns `passed` or the failure. */
  async outcome(name: string): Promise<string> {
    const what = `the outcome of ${name} is reported`;
    const outcome = () => this.#outcomes.get(name);
    return (this.#process as TestProcess).until(outcome, { deadlineMs: CASE_DEADLINE_MS, what });
  }

  async #hear(line: string, server: ServerUnderTest): Promise<string | undefined> {
    const said = parsed(line);
    if (said === undefined) return undefined;
    if ('case' in said) this.#outcomes.set(said.case, said.why ?? 'passed');
    if (!('engine' in said)) return undefined;
    await server.perform(said);
    return 'done';
  }
}

type SaidLine = FaultRequest | { readonly case: string; readonly why?: string };

function parsed(line: string): SaidLine | undefined {
  return line.startsWith('{"') ? (JSON.parse(line) as SaidLine) : undefined;
}

/**
 * Checks that the files a third-party client needs are installed.
 *
 * @throws TestkitError `not_installed`
 */
export function requireFiles(packages: string, ...files: readonly string[]): void {
  const missing = files.find((file) => !existsSync(file));
  if (missing === undefined) return;
  const advice = `install Debian's ${packages}; .ci/install-peers installs all that these tests need`;
  throw new TestkitError({ code: 'not_installed' }, `${missing} is not there: ${advice}`);
}

/**
 * Returns a `describe` for cases that need a package which some Debian releases lack. On those releases the cases are
 * skipped, with a note on standard error.
 *
 * @throws TestkitError `not_installed` if the package is available but not installed
 */
export function describeWith(name: string, ...files: readonly string[]): typeof describe.skip {
  if (files.every((file) => existsSync(file))) return describe;
  const { stdout } = spawnSync('apt-cache', ['policy', name], {
    encoding: 'utf8',
    env: { ...process.env, LC_ALL: 'C' },
  });
  if (/Candidate: [^(]/.test(stdout ?? '')) requireFiles(name, ...files);
  process.stderr.write(`SKIPPED: ${name} cannot be installed here, and its tests do not run\n`);
  return describe.skip;
}
