import { withoutPasswords } from '@reeve/base';
import { chooseLogFormat } from '@reeve/command/output/log-line';
import type { LogLevel } from '@reeve/command/settings';
import type { Logger } from 'pino';

const STDERR = 2;

export interface LoggerOptions {
  /** The process, such as `worker`. */
  readonly name: string;
  readonly level: LogLevel;
}

/** A logger whose level can change. */
export type LeveledLogger = Logger & { level: string };

/** Creates a logger on standard error: readable lines on a terminal, JSON otherwise. */
export async function createLogger({ name, level }: LoggerOptions): Promise<LeveledLogger> {
  const { default: pino } = await import('pino');
  const stderr = pino.destination({ dest: STDERR, sync: true });
  const format = chooseLogFormat();
  return pino(
    { name, level, hooks: { streamWrite: withoutPasswords } },
    { write: (line) => void stderr.write(format(line)) },
  );
}
