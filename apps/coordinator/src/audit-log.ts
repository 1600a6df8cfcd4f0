import { once } from 'node:events';
import { messageOf } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import type { AuditRecord } from '@reeve/server';
import { type Logger, pino } from 'pino';
import { CoordinatorError } from './coordinator-error.ts';

/** Maximum bytes buffered for a slow disk. Further lines are dropped, and an error is logged. */
const BUFFER_BYTES_MAX = 16 * 1024 * 1024;
/** How long `close` waits for the buffer to flush, in milliseconds. */
const CLOSE_MS_MAX = 2_000;
/** Minimum interval between error logs, in milliseconds. */
const ERROR_LOG_INTERVAL_MS = 10_000;
const STDOUT = 1;

/** A JSON Lines file with one record per change. */
export interface AuditLog {
  write(record: AuditRecord): void;
  /** Resolves once the buffer is flushed, or after a timeout. */
  close(): Promise<void>;
}

/**
 * Opens an audit log for appending.
 *
 * @param file a path, or `-` for standard output
 * @throws CoordinatorError if the file is not writable
 */
export async function openAuditLog(file: string, logger: Logger): Promise<AuditLog> {
  const dest = file === '-' ? STDOUT : file;
  const destination = pino.destination({ dest, sync: false, mkdir: true, maxLength: BUFFER_BYTES_MAX });
  try {
    if (dest !== STDOUT) await once(destination, 'ready');
  } catch (error) {
    const facts = { code: 'audit_unwritable', file, reason: messageOf(error) } as const;
    throw new CoordinatorError(facts, { cause: error });
  }
  const reportError = createErrorReporter(file, logger);
  destination.on('error', (error: Error) => reportError(error.message));
  destination.on('drop', () => reportError('the write buffer is full'));
  const log = pino(
    { base: null, timestamp: pino.stdTimeFunctions.isoTime, formatters: { level: (label) => ({ level: label }) } },
    destination,
  );
  return {
    // As in ZooKeeper, failed operations are logged at error level.
    write: (record) => (record.result === 'failure' ? log.error(record) : log.info(record)),
    async close() {
      const closed = once(destination, 'close');
      destination.end();
      await Promise.race([closed, once(timeoutSignal(CLOSE_MS_MAX), 'abort')]);
    },
  };
}

function createErrorReporter(file: string, logger: Logger): (reason: string) => void {
  let lastLoggedMs = Number.NEGATIVE_INFINITY;
  return (reason) => {
    if (performance.now() - lastLoggedMs < ERROR_LOG_INTERVAL_MS) return;
    lastLoggedMs = performance.now();
    logger.error({ event: 'audit_lines_lost', file, reason }, 'cannot write the audit log; lines may be missing');
  };
}
