import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** One command of a scenario file. */
export interface ScenarioCommand {
  readonly name: string;
  /** `key=value` of the command's line; a word without `=` has the value `''`. */
  readonly args: ReadonlyMap<string, string>;
  /** The lines below the command, above `----`. */
  readonly input: readonly string[];
}

/** Executes a command and returns its output. */
export type ScenarioHandler = (command: ScenarioCommand) => string | Promise<string>;

/** The content of a scenario file, and the content that running its commands produced. */
export interface PlayedScenario {
  readonly expected: string;
  readonly actual: string;
}

const SEPARATOR = '----';

/** Lists the title and path of each scenario file in a directory. */
export function scenariosIn(directory: string): [title: string, path: string][] {
  const names = readdirSync(directory).filter((name) => name.endsWith('.txt'));
  return names.sort().map((name) => [basename(name, '.txt').replaceAll('-', ' '), join(directory, name)]);
}

/**
 * Runs a scenario file. Each paragraph has a command, optional input lines, `----` and the expected output. Lines that
 * start with `#` are comments. Output that contains empty lines is enclosed in two `----` lines.
 *
 * `REWRITE=1` updates the file with the actual output. Review the diff before you commit it: it is a change of
 * behaviour.
 *
 * @example
 * const { expected, actual } = await playScenario(path, (command) => world.perform(command));
 * expect(actual).toBe(expected);
 */
export async function playScenario(path: string, handle: ScenarioHandler): Promise<PlayedScenario> {
  const expected = readFileSync(path, 'utf8');
  const actual = await replay(expected.split('\n'), handle);
  if (process.env.REWRITE !== '1') return { expected, actual };
  if (actual !== expected) writeFileSync(path, actual);
  return { expected: actual, actual };
}

async function replay(lines: readonly string[], handle: ScenarioHandler): Promise<string> {
  const written: string[] = [];
  let at = 0;
  while (at < lines.length) {
    const line = lines[at] as string;
    if (line.trim() === '' || line.startsWith('#')) {
      written.push(line);
      at += 1;
      continue;
    }
    const separator = lines.indexOf(SEPARATOR, at);
    const inputEnd = separator === -1 ? lines.length : separator;
    const input = lines.slice(at + 1, inputEnd);
    const output = await handle({ ...parseCommand(line), input });
    written.push(line, ...input, SEPARATOR, ...outputLines(output));
    at = outputEnd(lines, inputEnd + 1);
  }
  return written.join('\n');
}

/** Parses `name key=value word "quoted value"`. */
function parseCommand(line: string): Pick<ScenarioCommand, 'name' | 'args'> {
  const [name = '', ...words] = wordsOf(line);
  return {
    name,
    args: new Map(
      words.map((word) => {
        const equals = word.indexOf('=');
        return equals === -1 ? [word, ''] : [word.slice(0, equals), word.slice(equals + 1)];
      }),
    ),
  };
}

/** Splits a line into words. Double quotes group words and are removed. */
export function wordsOf(line: string): string[] {
  return (line.match(/(?:[^\s"]+|"[^"]*")+/g) ?? []).map((word) => word.replaceAll('"', ''));
}

// An empty line would end the paragraph, so output that contains one is closed by a second separator.
function outputLines(output: string): string[] {
  const lines = output.replace(/\n+$/, '').split('\n');
  return lines.includes('') && lines.length > 1
    ? [SEPARATOR, ...lines, SEPARATOR]
    : lines.filter((line) => line !== '');
}

function outputEnd(lines: readonly string[], start: number): number {
  if (lines[start] === SEPARATOR) {
    const close = lines.indexOf(SEPARATOR, start + 1);
    return close === -1 ? lines.length : close + 1;
  }
  const end = lines.findIndex((line, at) => at >= start && line.trim() === '');
  return end === -1 ? lines.length : end;
}
