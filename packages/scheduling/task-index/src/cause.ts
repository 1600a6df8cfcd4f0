import type { TaskError } from '@reeve/tasks';
import { hideTextTokens } from '@reeve/tasks';

/** A normalized error that groups similar task failures. */
export interface Cause {
  /** A stable hash: equal causes have the same id in every process. */
  readonly id: string;
  readonly code: string;
  /** The first line of the error. If it varies between tasks, numbers, ids and addresses are masked. */
  readonly message: string;
}

/** The cause of an error. The message of a failed command has only its exit code, so its output divides the cause further. */
export interface ErrorCause extends Cause {
  /** Quotes the output, and its id would confirm a guess of that. So both require the "payloads" right. */
  readonly byOutput?: Cause;
}

export type CauseSource = Pick<TaskError, 'code' | 'message' | 'stdout' | 'stderr'>;

/** Messages are compared by this many leading characters. */
const MESSAGE_MAX = 160;
const OUTPUT_MARK = '.';

/** The numbers that identify a failure: a labelled code, or a status of HTTP or SMTP where a message reports one. */
const CODES = [
  /\b\w*(?:code|status|signal|error|errno|http(?:\/[\d.]+)?)["' :=(]{1,4}-?[a-z]{0,3}\d{1,5}(?![\w@-]|\.\w)/,
  /(?:^|(?:returned|respon(?:ded|se)|answered|received|got|failed|with|:) |\()[45]\d\d(?![\w@-]|\.\w| ?(?:ms|s)\b)/,
];
/** A word ends before its final punctuation. */
const WORD = /[^\s"'`()[\]{}<>,;=]*[^\s"'`()[\]{}<>,;=.:!?]/;
const PARTS = new RegExp(`(${CODES.map(({ source }) => source).join('|')})|${WORD.source}`, 'gi');
/** An email address, a URL, or a path with at least two segments. */
const ADDRESS = /.@.|[/\\].*[/\\]/;
/** A word with a digit, or a prefixed id such as cus_NffrFeUfNV. */
const ID = /\d|^[a-z]+_(?=.*[A-Z])[A-Za-z]{8,}$/;

/** Normalizes an error by masking the parts that vary between tasks. */
export function toCause(error: CauseSource): ErrorCause {
  const { code } = error;
  const message = maskVarying(firstLine(error.message));
  const cause = { id: hashText(`${code} ${message}`), code, message };
  if (code !== 'command_failed') return cause;
  const output = maskVarying(findErrorLine(error));
  return { ...cause, byOutput: { id: cause.id + OUTPUT_MARK + hashText(output), code, message: output } };
}

function maskVarying(line: string): string {
  const mask = (part: string, code: string | undefined) =>
    code ?? (ADDRESS.test(part) ? '…' : ID.test(part) ? '#' : part);
  return line.replace(PARTS, mask).slice(0, MESSAGE_MAX);
}

/** Returns the last line of a command's output that reports an error, or else its last line. */
export function findErrorLine({ stdout = '', stderr = '' }: CauseSource): string {
  const lines = (stderr.trim() || stdout.trim()).split(/[\r\n]+/);
  return firstLine(lines.findLast((line) => /(?:error|exception|fatal|panic)\b/i.test(line)) ?? lines.at(-1) ?? '');
}

export function isAmongCauses({ id, byOutput }: ErrorCause, ids: readonly string[]): boolean {
  return ids.some((one) => one === id || one === byOutput?.id);
}

/** Whether an id is that of a `byOutput`. */
export function isOutputCause(id: string): boolean {
  return parseMaskedCause(id) === undefined && id.includes(OUTPUT_MARK);
}

const MASKED_PREFIX = 'code:';

/** The cause of a task with sensitive paths. Its message may quote a value, and the hash of that would confirm a guess. */
export function toMaskedCause({ code }: Pick<TaskError, 'code'>): Cause {
  return { id: MASKED_PREFIX + code, code, message: `${code} (open the task for its message)` };
}

/** Returns the error code that the id of a masked cause stands for. */
export function parseMaskedCause(id: string): string | undefined {
  return id.startsWith(MASKED_PREFIX) ? id.slice(MASKED_PREFIX.length) : undefined;
}

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** Returns the cause with this error's unmasked message. */
export function asWorded(cause: ErrorCause, error: CauseSource): ErrorCause {
  const byOutput = cause.byOutput && { ...cause.byOutput, message: findErrorLine(error).slice(0, MESSAGE_MAX) };
  return { ...cause, message: firstLine(error.message).slice(0, MESSAGE_MAX), ...(byOutput && { byOutput }) };
}

function firstLine(message: string): string {
  // Only the start of a huge message is scanned.
  const [line = ''] = hideTextTokens(message)
    .slice(0, 4 * MESSAGE_MAX)
    .trim()
    .split('\n');
  return line.replace(/\s+/g, ' ');
}

/** A 64-bit hash from two rounds of FNV-1a: deterministic, and enough for a few thousand messages. */
function hashText(text: string): string {
  let [first, second] = [FNV_OFFSET, FNV_PRIME];
  for (let at = 0; at < text.length; at += 1) {
    first = Math.imul(first ^ text.charCodeAt(at), FNV_PRIME);
    second = Math.imul(second ^ first, FNV_PRIME);
  }
  return [first, second].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}
