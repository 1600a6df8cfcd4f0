import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { readCommentedText } from './text-input.ts';

/** Matches a blank line, a comment, or an assignment. Only a quoted value can span lines. */
const ENTRY =
  /[ \t]*(?:(?:export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*("(?:\\"|[^"])*"|'[^']*'|`[^`]*`|(?![ \t"'`])[^#\n]*))?[ \t]*(?:#.*)?(?:\n|$)/y;

/** Adds `--env-file`. The files are loaded before the settings are resolved, so they can set `REEVE_*` variables too. */
export function withEnvFile(command: Command): Command {
  return command
    .option(
      '--env-file <file>',
      'Load environment variables from this file; variables that are already set win (can be repeated)',
      (file: string, before: readonly string[] = []) => [...before, file],
    )
    .hook('preAction', (self) => loadEnvFiles(self.opts<{ envFile?: readonly string[] }>().envFile ?? [], process.env));
}

/** Adds the files' variables to `env`. As in Node.js, a later file overrides an earlier one, and `env` overrides both. */
export async function loadEnvFiles(files: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
  const entries: (readonly [string, string])[] = [];
  for (const file of files) entries.push(...parseEnvFile(await readCommentedText(file), file));
  for (const [name, value] of new Map(entries)) env[name] ??= value;
}

/** Parses the dotenv format. Node's `parseEnv` is not used, because it silently drops or merges malformed lines. */
export function parseEnvFile(contents: string, file: string): readonly (readonly [string, string])[] {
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
    if (name !== undefined) entries.push([name, unquote(value)]);
  }
  return entries;
}

function unquote(value: string): string {
  if (value.startsWith('"')) return value.slice(1, -1).replaceAll('\\n', '\n').replaceAll('\\"', '"');
  return /^['`]/.test(value) ? value.slice(1, -1) : value.trim();
}
