import type { TaskReport } from '@reeve/sdk';

/** The output stored in a task record. */
export interface StoredLog {
  readonly attempt: number;
  readonly bytes: Buffer;
  /** `end` if the output was truncated to its tail. */
  readonly part: 'all' | 'end';
}

/** Returns the stored output of the last finished attempt, if any. */
export function readStoredLog({ status, retry }: Pick<TaskReport, 'status' | 'retry'>): StoredLog | undefined {
  const text =
    status === undefined
      ? (retry?.log ?? findOutput(retry?.lastError))
      : (status.log ?? findOutput(status.error ?? status.result));
  if (text === undefined || text === '') return undefined;
  const attempt = status?.attempts ?? retry?.attempts ?? 1;
  return { attempt, bytes: Buffer.from(text), part: text.startsWith('…') ? 'end' : 'all' };
}

/** A command's output is stored in its result or its error. */
function findOutput(left: unknown): string | undefined {
  if (typeof left !== 'object' || left === null || !('stdout' in left || 'stderr' in left)) return undefined;
  const { stdout, stderr, stdoutTruncated, stderrTruncated } = left as Readonly<Record<string, unknown>>;
  // In a log, an ellipsis shows the reader where output is missing.
  const show = (text: unknown, isTruncated: unknown) =>
    typeof text === 'string' ? `${isTruncated === true ? '…' : ''}${text}` : '';
  return show(stdout, stdoutTruncated) + show(stderr, stderrTruncated);
}
