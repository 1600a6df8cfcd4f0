import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';

/** Options whose values are identities with their passwords; a value that begins with `@` names a file. */
const SECRET_OPTION = /^--(?:from-|to-)?auth(?:=|$)/;
const SECRET_VARIABLE = 'REEVE_AUTH=';
/** Where the arguments and the environment of a process begin and end, counted from the third field of its `stat`: proc(5). */
const ARGUMENTS_AT = 45;

/**
 * Takes passwords out of what the system shows of this process to others: its command line, and to those of the same user
 * its environment. Tasks could read them there. The process itself goes on to have them. Where the system does not let us,
 * as outside of Linux, nothing changes.
 */
export function hideSecrets(): void {
  const { REEVE_AUTH } = process.env;
  // What it reads is from now on a copy of its own.
  if (REEVE_AUTH !== undefined) process.env.REEVE_AUTH = REEVE_AUTH;
  else if (!process.argv.some((argument) => SECRET_OPTION.test(argument))) return;
  try {
    const [, fields = ''] = readFileSync('/proc/self/stat', 'latin1').split(/\) (?!.*\) )/s);
    const [from = 0, , , to = 0] = fields
      .split(' ')
      .slice(ARGUMENTS_AT, ARGUMENTS_AT + 4)
      .map(Number);
    const memory = openSync('/proc/self/mem', 'r+');
    const shown = Buffer.alloc(to - from);
    readSync(memory, shown, 0, shown.length, from);
    for (const { start, end } of secretsIn(shown))
      writeSync(memory, Buffer.alloc(end - start, '*'), 0, end - start, from + start);
    closeSync(memory);
  } catch {
    // SECURITY.md says what else keeps tasks away.
  }
}

/** Where secrets stand among arguments and variables, each of which ends with a null byte. */
export function secretsIn(shown: Buffer): readonly { readonly start: number; readonly end: number }[] {
  const found: { start: number; end: number }[] = [];
  let isValue = false;
  for (let at = 0; at < shown.length; ) {
    const end = shown.indexOf(0, at) < 0 ? shown.length : shown.indexOf(0, at);
    const text = shown.toString('latin1', at, end);
    const isOption = SECRET_OPTION.test(text);
    const hasValue = text.startsWith(SECRET_VARIABLE) || (isOption && text.includes('='));
    const start = isValue ? at : at + text.indexOf('=') + 1;
    if ((isValue || hasValue) && shown[start] !== '@'.charCodeAt(0)) found.push({ start, end });
    isValue = isOption && !hasValue;
    at = end + 1;
  }
  return found;
}
