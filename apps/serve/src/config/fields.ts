import { resolve } from 'node:path';
import { messageOf } from '@reeve/base';
import { CliError, quote, usageError } from '@reeve/command/cli-error';
import { duration, sessionDuration } from '@reeve/command/input/duration';
import { readableFiles } from '@reeve/command/input/files';
import { parseIdentities } from '@reeve/command/input/identities';
import { requireLocalPath } from '@reeve/command/input/local-path';
import { memoryWithin } from '@reeve/command/input/memory';
import { type Bounds, wholeNumber } from '@reeve/command/input/numbers';
import { readTextSync } from '@reeve/command/input/text-input';
import { z } from 'zod';

/** What the values of a configuration file refer to. */
export interface Surroundings {
  /** Relative paths start here. */
  readonly directory: string;
  readonly readVariable: (name: string) => string | undefined;
}

/** The kinds of value in a configuration file. `title` is the type that the reference shows. */
export type Fields = ReturnType<typeof createFields>;

const HOST = /^([\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i;
const SIZE_MB_MAX = 1024 ** 3;

export function createFields({ directory, readVariable }: Surroundings) {
  const text = z.string().trim().min(1);
  const path = text.transform(attempt((given) => toPath(directory, given))).meta({ title: 'path' });
  const file = path
    .transform(attempt((given) => keepIfValid(given, () => readableFiles([given]))))
    .meta({ title: 'file' });
  const source = z.strictObject({ file: file.optional(), env: text.optional() });
  const secret = z
    .union([text, source])
    .transform(attempt((given) => (typeof given === 'string' ? given : readSecret(given, readVariable))))
    .meta({ title: 'secret' });
  const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String).meta({ title: 'text' });
  /** Text that the parser of the matching flag accepts. It stays text, because it is passed on as that flag. */
  const checked = (title: string, parse: (given: string) => unknown) =>
    z
      .union([text, z.number()])
      .transform(attempt((given) => keepIfValid(String(given), parse)))
      .meta({ title });
  const integer = (bounds: Bounds) =>
    z
      .union([z.number(), text])
      .transform(attempt((given) => wholeNumber(bounds)(String(given))))
      .meta({ title: 'number' });
  return {
    text: text.meta({ title: 'text' }),
    scalar,
    boolean: z.boolean().meta({ title: 'boolean' }),
    path,
    /** A directory, or a URL that its user checks. */
    destination: text
      .transform(attempt((given) => (/^[a-z][a-z\d+.-]+:/i.test(given) ? given : toPath(directory, given))))
      .meta({ title: 'text' }),
    file,
    secret,
    checked,
    integer,
    port: integer({ min: 0, max: 65_535 }),
    host: checked('host', requireHost),
    listenHost: checked('host', (given) => given === '*' || requireHost(given)),
    duration: checked('duration', duration),
    sessionTimeout: checked('duration', sessionDuration),
    size: (min: number) => checked('size', memoryWithin({ min, max: SIZE_MB_MAX })),
    credentials: secret
      .transform(attempt((given) => keepIfValid(given, (lines) => parseIdentities(lines, 'The value'))))
      .meta({ title: 'secret' }),
    /** A list, or its only item. */
    list: <T extends z.ZodType>(item: T) =>
      z
        .union([z.array(item), item])
        .transform((given) => [given].flat() as z.output<T>[])
        .meta({ title: 'list' }),
    map: <T extends z.ZodType>(value: T) => z.record(z.string(), value).meta({ title: 'map' }),
  };
}

/** A mapping whose keys are all optional. */
export function section<Shape extends z.ZodRawShape>(shape: Shape) {
  return z.strictObject(shape).partial();
}

/** A section that `false` turns off, and that `true` or an empty value turns on with its defaults. */
export function component<Shape extends z.ZodRawShape>(shape: Shape) {
  const settings = section(shape);
  return z
    .union([settings, z.boolean(), z.null()])
    .transform((given) => (given === true || given === null ? ({} as z.output<typeof settings>) : given));
}

/** Turns the error of a parser into an issue of the value. */
export function attempt<In, Out>(parse: (given: In) => Out): (given: In, context: z.RefinementCtx) => Out {
  return (given, context) => {
    try {
      return parse(given);
    } catch (error) {
      const advice = error instanceof CliError ? error.facts.advice : undefined;
      const message = `${messageOf(error).replace(/\.$/, '')}.${advice === undefined ? '' : ` ${advice}`}`;
      context.addIssue({ code: 'custom', message });
      return z.NEVER;
    }
  };
}

function keepIfValid(given: string, parse: (given: string) => unknown): string {
  parse(given);
  return given;
}

function toPath(directory: string, given: string): string {
  requireLocalPath(given, 'The path');
  if (!/^~(\/|$)|\$\{?[A-Z_]/.test(given)) return resolve(directory, given);
  throw usageError(`"~" and variables are not expanded in ${quote(given)}`, 'Write the full path.');
}

function requireHost(given: string): void {
  if (HOST.test(given)) return;
  throw usageError(`Invalid host ${quote(given)}`, 'Use a host name or an address, without a port or brackets.');
}

function readSecret(
  { file, env }: { readonly file?: string | undefined; readonly env?: string | undefined },
  readVariable: Surroundings['readVariable'],
): string {
  if ((file === undefined) === (env === undefined)) throw usageError('A secret needs either "file" or "env"');
  const value = (file === undefined ? readVariable(env as string) : readTextSync(file))?.trim();
  if (value) return value;
  throw usageError(file === undefined ? `The variable ${quote(env as string)} is not set` : `${file} is empty`);
}
