import { accessSync, closeSync, constants, openSync, readSync, statSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { codeOf, messageOf, programName } from '@reeve/base';

/** Linux reads no more of a first line to find an interpreter, bytes. */
const FIRST_LINE_BYTES_MAX = 256;

const TOO_LARGE =
  'its arguments or environment variables are too large. Linux allows 128 KiB for each; pass larger data in a file';

/** What was to be started. */
export interface Start {
  /** The program: a path, or a name to look for in PATH. */
  readonly file: string;
  readonly cwd?: string | undefined;
  /** Where PATH is. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

/**
 * Why a program could not be started. The system says "no such file" of a directory, an interpreter and a program alike,
 * and Node then names the program.
 */
export function startFailure(error: unknown, { file, cwd, env }: Start): string {
  const code = codeOf(error);
  if (code === 'E2BIG') return `${TOO_LARGE} (${code})`;
  const why = missingDirectory(cwd) ?? (code === 'ENOENT' ? whatIsMissing(file, { cwd, env }) : undefined);
  return why === undefined ? withoutArguments(messageOf(error), file) : `${why} (${code})`;
}

/** Node quotes the program, which may be a whole line, and a value that it refuses. */
function withoutArguments(message: string, file: string): string {
  return message.replace(file, programName(file)).replace(/ Received .*$/s, '');
}

function missingDirectory(cwd: string | undefined): string | undefined {
  if (cwd === undefined) return undefined;
  try {
    if (!statSync(cwd).isDirectory()) return `its working directory ${cwd} is no directory`;
    accessSync(cwd, constants.X_OK);
    return undefined;
  } catch (error) {
    const why = codeOf(error) === 'ENOENT' ? 'does not exist' : `cannot be entered: ${messageOf(error)}`;
    return `its working directory ${cwd} ${why}`;
  }
}

function whatIsMissing(file: string, { cwd = '.', env }: Omit<Start, 'file'>): string {
  const folders = (env.PATH ?? '').split(delimiter);
  const paths = file.includes('/') ? [file] : folders.map((folder) => join(folder, file));
  const found = paths.map((path) => resolve(cwd, path)).find(isFile);
  if (found === undefined) return 'there is no such command';
  const interpreter = interpreterOf(found);
  if (interpreter === undefined) return `${found} is there, but the loader or a library that it needs is not`;
  const hint = interpreter.endsWith('\r') ? ': its lines end as on Windows' : '';
  return `${found} is there, but its interpreter ${JSON.stringify(interpreter)} is not${hint}`;
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

/** What the first line of a script names. */
function interpreterOf(path: string): string | undefined {
  const bytes = Buffer.alloc(FIRST_LINE_BYTES_MAX);
  try {
    const descriptor = openSync(path, 'r');
    try {
      readSync(descriptor, bytes, 0, bytes.length, 0);
    } finally {
      closeSync(descriptor);
    }
  } catch {
    // A program may be run by those who cannot read it.
    return undefined;
  }
  return /^#![ \t]*([^ \t\n\0]+)/.exec(bytes.toString('latin1'))?.[1];
}
