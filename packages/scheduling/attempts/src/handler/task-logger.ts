import { format, inspect, types } from 'node:util';
import type { Logger } from '@reeve/base';
import type { LogMethod, TaskLogger } from '@reeve/sdk-core/handlers';

type Level = Exclude<keyof TaskLogger, 'child'>;

/** One line of `context.logger`. Its fields are plain JSON. */
export interface LogRecord {
  readonly level: Level;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly message: string;
}

/** Longer messages and field values are truncated. */
const VALUE_CHARACTERS_MAX = 8_192;
const FIELDS_MAX = 100;

/** Fields that Reeve sets. An application's field of the same name gets a leading underscore. */
const RESERVED = new Set('level time msg event pid hostname taskId handler queue attempt'.split(' '));

/** Creates the logger of an attempt. Logging never throws, whatever the values are. */
export function createTaskLogger(write: (record: LogRecord) => void, bound: LogRecord['fields']): TaskLogger {
  const method =
    (level: Level): LogMethod =>
    (first: unknown, ...rest: readonly unknown[]) => {
      const hasFields = typeof first === 'object' && first !== null;
      const fields = isError(first) ? { err: first } : hasFields ? first : {};
      const fallback = isError(first) ? first.message : '';
      const message = hasFields ? format(...rest) || fallback : format(first, ...rest);
      write({ level, fields: { ...bound, ...toJsonFields(fields) }, message: clip(String(message)) });
    };
  return {
    trace: method('trace'),
    debug: method('debug'),
    info: method('info'),
    warn: method('warn'),
    error: method('error'),
    fatal: method('fatal'),
    child: (bindings) => createTaskLogger(write, { ...bound, ...toJsonFields(bindings) }),
  };
}

/** Writes a record to the worker's log, which has neither `trace` nor `fatal`. */
export function writeToWorkerLog(logger: Logger, { level, fields, message }: LogRecord): void {
  const method = level === 'trace' ? 'debug' : level === 'fatal' ? 'error' : level;
  logger[method]({ event: 'task_log', ...fields }, message);
}

function toJsonFields(fields: object): LogRecord['fields'] {
  const keys = Object.keys(fields).slice(0, FIELDS_MAX);
  return Object.fromEntries(keys.map((key) => [RESERVED.has(key) ? `_${key}` : key, toJsonField(fields, key)]));
}

function toJsonField(fields: object, key: string): unknown {
  const value: unknown = Object.getOwnPropertyDescriptor(fields, key)?.value;
  try {
    const json = JSON.stringify(Reflect.get(fields, key), replaceUnserializable) as string | undefined;
    if (json === undefined) return undefined;
    return json.length > VALUE_CHARACTERS_MAX ? clip(typeof value === 'string' ? value : json) : JSON.parse(json);
  } catch {
    // A cycle, or a getter that throws.
    return clip(inspect(value, { breakLength: Number.POSITIVE_INFINITY }));
  }
}

function replaceUnserializable(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (!isError(value)) return value;
  const { name, message, stack, cause } = value;
  return { type: name, message, code: (value as { code?: unknown }).code, stack, cause };
}

function isError(value: unknown): value is Error {
  return types.isNativeError(value) || value instanceof Error;
}

function clip(text: string): string {
  return text.length > VALUE_CHARACTERS_MAX ? `${text.slice(0, VALUE_CHARACTERS_MAX)}…` : text;
}
