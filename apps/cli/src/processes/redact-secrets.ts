import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';

/** Options whose values contain passwords, unless the value is an `@file`. */
const SECRET_OPTION = /^--(?:(?:from-|to-)?auth|database)(?:=|$)/;
const SECRET_VARIABLES = ['REEVE_AUTH', 'REEVE_HISTORY_DATABASE', 'REEVE_INSTRUCTIONS', 'REEVE_OIDC_SECRET'];
/**
 * Index of arg_start in /proc/self/stat, counted from its third field. arg_end, env_start and env_end follow: proc(5).
 */
const ARGUMENTS_AT = 45;

/**
 * Overwrites passwords in the command line and environment that /proc exposes, where tasks could read them. The process
 * keeps its own copies. Does nothing where this is not permitted, such as outside Linux.
 */
export function redactSecrets(): void {
  const variables = Object.entries(process.env).filter(([name]) => SECRET_VARIABLES.includes(name));
  // Assigning copies the value out of the original environment block.
  for (const [name, value] of variables) process.env[name] = value;
  if (variables.length === 0 && !process.argv.some((argument) => SECRET_OPTION.test(argument))) return;
  try {
    const [, fields = ''] = readFileSync('/proc/self/stat', 'latin1').split(/\) (?!.*\) )/s);
    const [from = 0, , , to = 0] = fields
      .split(' ')
      .slice(ARGUMENTS_AT, ARGUMENTS_AT + 4)
      .map(Number);
    const memory = openSync('/proc/self/mem', 'r+');
    const shown = Buffer.alloc(to - from);
    readSync(memory, shown, 0, shown.length, from);
    for (const { start, end } of findSecrets(shown))
      writeSync(memory, Buffer.alloc(end - start, '*'), 0, end - start, from + start);
    closeSync(memory);
  } catch {
    // SECURITY.md describes the other ways to isolate tasks.
  }
}

/** Finds the secrets in a block of null-terminated arguments and variables. */
export function findSecrets(shown: Buffer): readonly { readonly start: number; readonly end: number }[] {
  const found: { start: number; end: number }[] = [];
  let isValue = false;
  for (let at = 0; at < shown.length;) {
    const end = shown.indexOf(0, at) < 0 ? shown.length : shown.indexOf(0, at);
    const text = shown.toString('latin1', at, end);
    const isOption = SECRET_OPTION.test(text);
    const hasValue = SECRET_VARIABLES.some((name) => text.startsWith(`${name}=`)) || (isOption && text.includes('='));
    const start = isValue ? at : at + text.indexOf('=') + 1;
    if ((isValue || hasValue) && shown[start] !== '@'.charCodeAt(0)) found.push({ start, end });
    isValue = isOption && !hasValue;
    at = end + 1;
  }
  return found;
}
