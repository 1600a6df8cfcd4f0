import { withoutPasswords } from '@reeve/base';
import type { Logger } from 'pino';
import { plainText, terminalJson } from './output/terminal-text.ts';
import type { LogLevel } from './settings.ts';

const STDERR = 2;

export interface LoggerOptions {
  /** The process, such as `worker`. */
  readonly name: string;
  readonly level: LogLevel;
}

/** A logger whose level can change. */
export type LeveledLogger = Logger & { level: string };

/**
 * Creates a logger on standard error: readable lines on a terminal, JSON otherwise. Control characters are escaped in
 * both, because piped JSON may also end up on a terminal.
 */
export async function createLogger({ name, level }: LoggerOptions): Promise<LeveledLogger> {
  const { default: pino } = await import('pino');
  const options = { name, level, hooks: { streamWrite: withoutPasswords } };
  if (!process.stderr.isTTY) {
    const stderr = pino.destination({ dest: STDERR, sync: true });
    return pino(options, { write: (line) => void stderr.write(terminalJson(line)) });
  }
  const { default: pretty } = await import('pino-pretty');
  const prettyStream = pretty({
    destination: STDERR,
    sync: true,
    ignore: 'pid,hostname',
    translateTime: 'SYS:HH:MM:ss.l',
    singleLine: true,
  });
  return pino(options, { write: (line) => void prettyStream.write(`${JSON.stringify(JSON.parse(line, asText))}\n`) });
}

/**
 * Escapes a field for a terminal. Continuation lines are indented, except in stacks, so they cannot pose as log lines.
 */
function asText(key: string, value: unknown): unknown {
  if (typeof value !== 'string') return value;
  return key === 'stack' ? plainText(value) : plainText(value).replaceAll('\n', '\n    ');
}
