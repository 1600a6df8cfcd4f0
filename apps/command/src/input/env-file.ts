import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { repeatable } from './option-value.ts';
import { readText } from './text-input.ts';

/** Matches a blank line, a comment, or an assignment. Only a quoted value can span lines. */
const ENTRY =
  /[ \t]*(?:(?:export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*("(?:\\"|[^"])*"|'[^']*'|`[^`]*`|(?![ \t"'`])[^#\n]*))?[ \t]*(?:#.*)?(?:\n|$)/y;

/** Matches an escaped `$`, a reference, or a form of shells that is not supported, such as a default or a command. */
const REFERENCE = /\\\$|\$(?:\{(\w+)\}|([A-Za-z_]\w*)|[{(])/g;

/** Adds `--env-file`. The files are loaded before the settings are resolved, so they can set `REEVE_*` variables too. */
export function withEnvFile(command: Command): Command {
  return command
    .option(
      '--env-file <file>',
      'Load environment variables from this file; variables that are already set win (can be repeated)',
      repeatable(String),
    )
    .hook('preAction', (self) => loadEnvFiles(self.opts<{ envFile?: readonly string[] }>().envFile ?? [], process.env));
}

/** Adds the files' variables to `env`. As in Node.js, a later file overrides an earlier one, and `env` overrides both. */
export async function loadEnvFiles(files: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
  const loaded = new Map<string, string>();
  // A shell sets `_` to the program that it has started.
  const lookUp = (name: string) => (Object.hasOwn(env, name) && name !== '_' ? env[name] : loaded.get(name));
  for (const file of files) {
    for (const [name, written] of parseAssignments(await readText(file), file)) {
      if (env[name] !== undefined) continue;
      const value = unquote(written);
      loaded.set(name, written.startsWith("'") ? value : expand(value, { lookUp, place: `${name} in ${file}` }));
    }
  }
  for (const [name, value] of loaded) env[name] = value;
}

/** Parses a file that Reeve has written, which has no references. */
export function parseEnvFile(contents: string, file: string): readonly (readonly [string, string])[] {
  return parseAssignments(contents, file).map(([name, written]) => [name, unquote(written)]);
}

interface Scope {
  readonly lookUp: (name: string) => string | undefined;
  readonly place: string;
}

/** Tools disagree about an unset variable, and it may be a part of a password, so that is an error. */
function expand(value: string, { lookUp, place }: Scope): string {
  return value.replace(REFERENCE, (match, braced?: string, bare?: string) => {
    const found = match === '\\$' ? '$' : lookUp(braced ?? bare ?? '');
    if (found !== undefined) return found;
    // The value may be a secret, so the message does not quote it.
    throw usageError(
      `The value of ${place} has a "$" that does not refer to a variable that is set`,
      'Set the variable on an earlier line. To keep the "$", write \\$, or put the value in single quotes.',
    );
  });
}

/** Returns the values with their quotes. Node's `parseEnv` is not used, because it silently drops or merges malformed lines. */
function parseAssignments(contents: string, file: string): readonly (readonly [string, string])[] {
  const text = contents.replaceAll(/\r\n?/g, '\n');
  const entries: (readonly [string, string])[] = [];
  for (let at = 0; at < text.length; at = ENTRY.lastIndex) {
    ENTRY.lastIndex = at;
    const match = ENTRY.exec(text);
    if (match === null || match[0].includes('\0')) {
      // The line may contain a secret, so the message does not quote it.
      const line = text.slice(0, at).split('\n').length;
      throw usageError(`Invalid line ${line} in ${file}`, 'Write NAME=value or NAME="value", and close each quote.');
    }
    const [, name, value = ''] = match;
    if (name !== undefined) entries.push([name, value]);
  }
  return entries;
}

function unquote(value: string): string {
  if (value.startsWith('"')) return value.slice(1, -1).replaceAll('\\n', '\n').replaceAll('\\"', '"');
  return /^['`]/.test(value) ? value.slice(1, -1) : value.trim();
}
