import { accessSync, closeSync, constants, openSync, readSync, statSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { codeOf, messageOf, programName } from '@reeve/base';

/** Linux reads at most this much of a shebang line. */
const FIRST_LINE_BYTES_MAX = 256;

const TOO_LARGE =
  'its arguments or environment variables are too large. Linux allows 128 KiB for each; pass larger data in a file';

export interface Start {
  /** A path, or a name to look up in PATH. */
  readonly file: string;
  readonly cwd?: string | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/**
 * Explains why a program could not be started. The operating system reports ENOENT for a missing working directory,
 * interpreter or program alike, and Node always names the program.
 */
export function startFailure(error: unknown, { file, cwd, env }: Start): string {
  const code = codeOf(error);
  if (code === 'E2BIG') return `${TOO_LARGE} (${code})`;
  const reason = diagnoseDirectory(cwd) ?? (code === 'ENOENT' ? diagnoseMissing(file, { cwd, env }) : undefined);
  return reason === undefined ? withoutArguments(messageOf(error), file) : `${reason} (${code})`;
}

/** Removes arguments, which may hold secrets, from Node's message. */
function withoutArguments(message: string, file: string): string {
  return message.replace(file, programName(file)).replace(/ Received .*$/s, '');
}

function diagnoseDirectory(cwd: string | undefined): string | undefined {
  if (cwd === undefined) return undefined;
  try {
    if (!statSync(cwd).isDirectory()) return `its working directory ${cwd} is not a directory`;
    accessSync(cwd, constants.X_OK);
    return undefined;
  } catch (error) {
    const reason = codeOf(error) === 'ENOENT' ? 'does not exist' : `cannot be entered: ${messageOf(error)}`;
    return `its working directory ${cwd} ${reason}`;
  }
}

function diagnoseMissing(file: string, { cwd = '.', env }: Omit<Start, 'file'>): string {
  const directories = (env.PATH ?? '').split(delimiter);
  const paths = file.includes('/') ? [file] : directories.map((directory) => join(directory, file));
  const found = paths.map((path) => resolve(cwd, path)).find(isFile);
  if (found === undefined) return 'command not found';
  const interpreter = readInterpreter(found);
  if (interpreter === undefined) return `${found} exists, but its loader or a shared library is missing`;
  const hint = interpreter.endsWith('\r') ? ': the file has Windows line endings' : '';
  return `${found} exists, but its interpreter ${JSON.stringify(interpreter)} does not${hint}`;
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

/** The interpreter in a script's shebang line. */
function readInterpreter(path: string): string | undefined {
  const bytes = Buffer.alloc(FIRST_LINE_BYTES_MAX);
  try {
    const descriptor = openSync(path, 'r');
    try {
      readSync(descriptor, bytes, 0, bytes.length, 0);
    } finally {
      closeSync(descriptor);
    }
  } catch {
    // A program can be executable without being readable.
    return undefined;
  }
  return /^#![ \t]*([^ \t\n\0]+)/.exec(bytes.toString('latin1'))?.[1];
}
