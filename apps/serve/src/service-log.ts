import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { type Logger, withoutPasswords } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { chooseLogFormat, type LogRecord } from '@reeve/command/output/log-line';
import type { LogLevel } from '@reeve/command/settings';
import pino from 'pino';

const STDERR = 2;
const BUFFER_BYTES_MAX = 8 * 1024 * 1024;
const LINE_CHARS_MAX = 1024 * 1024;
const FLUSH_MS_MAX = 1_000;

/**
 * The one log of `reeve serve`. It drops lines while its reader is stuck, because the components write synchronously,
 * and would otherwise stop too.
 */
export class ServiceLog {
  /** The supervisor's own logger. */
  readonly logger: Logger;
  readonly #stderr = pino.destination({ dest: STDERR, sync: false, maxLength: BUFFER_BYTES_MAX });
  readonly #format = chooseLogFormat();
  #dropped = 0;

  constructor(level: LogLevel) {
    const options = { name: 'serve', level, hooks: { streamWrite: withoutPasswords } };
    const root = pino(options, { write: (line) => this.#write(line) });
    this.logger = root.child({ component: 'serve' });
    this.#stderr.on('drop', () => {
      this.#dropped += 1;
    });
    this.#stderr.on('drain', () => this.#reportDropped());
  }

  /** Copies the log of a component. */
  relay(component: string, stream: Readable): void {
    let rest = '';
    const write = (line: string) => line.trim() !== '' && this.#write(`${JSON.stringify(toRecord(line, component))}\n`);
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = (rest + chunk).split('\n');
      rest = (lines.at(-1) ?? '').length > LINE_CHARS_MAX ? '' : (lines.pop() ?? '');
      for (const line of lines) write(line);
    });
    stream.on('error', () => {}).once('close', () => write(rest));
  }

  /** Waits briefly for the buffered lines. */
  async flush(): Promise<void> {
    const drained = once(this.#stderr, 'drain').catch(() => undefined);
    this.#stderr.write('');
    await withTimeout(drained, FLUSH_MS_MAX);
  }

  #write(json: string): void {
    this.#stderr.write(this.#format(json));
  }

  #reportDropped(): void {
    const lines = this.#dropped;
    this.#dropped = 0;
    if (lines > 0) this.logger.warn({ event: 'log_lines_dropped', lines }, 'the log was not read; lines were dropped');
  }
}

/** Names the component in a line of its log. Other output, such as a fatal error of V8, becomes a warning. */
export function toRecord(line: string, component: string): LogRecord {
  try {
    const record = JSON.parse(line) as LogRecord;
    if (typeof record.level === 'number') return { ...record, component };
  } catch {
    // The line is not JSON.
  }
  const level = pino.levels.values.warn;
  return {
    level,
    time: Date.now(),
    name: component,
    component,
    event: 'component_output',
    msg: withoutPasswords(line),
  };
}
