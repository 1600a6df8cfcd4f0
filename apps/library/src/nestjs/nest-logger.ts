import { inspect } from 'node:util';
import { Logger as NestLogger } from '@nestjs/common';
import type { Logger } from '@reeve/base';

/** Writes Reeve's log through the application's logger. Debug lines are dropped, because Nest prints them by default. */
export function createNestLogger(): Logger {
  const logger = new NestLogger('Reeve');
  const at = (level: 'log' | 'warn' | 'error') => (facts: object, message: string) =>
    logger[level](`${message} ${inspect(facts, { breakLength: Number.POSITIVE_INFINITY, compact: true })}`);
  return { debug: () => {}, info: at('log'), warn: at('warn'), error: at('error') };
}
