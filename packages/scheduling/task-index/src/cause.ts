import type { TaskError } from '@reeve/tasks';
import { hideTextTokens } from '@reeve/tasks';

/** A normalized error that groups similar task failures. */
export interface Cause {
  /** A stable hash: equal causes have the same id in every process. */
  readonly id: string;
  readonly code: string;
  /** The first line of the error. If it varies between tasks, numbers, ids and paths are masked. */
  readonly message: string;
}

/** Messages are compared by this many leading characters. */
const MESSAGE_MAX = 160;
const UUIDS = /\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/gi;
/** A path with at least two segments. File names rarely repeat. */
const PATHS = /(?:[A-Za-z]:)?(?:[/\\][\w.@+~%-]+){2,}/g;
const LONG_HEX = /\b(?=[0-9a-f]*\d)[0-9a-f]{8,}\b/gi;
/** Numbers are masked, except codes, statuses and signals, which identify the failure. */
const NUMBERS = /(?<!\b(?:code|status|signal|error) )(?<![\d.])\d+(?:\.\d+)*/gi;
const SPACE = /\s+/g;

/** Normalizes an error by masking the parts that vary between tasks. */
export function toCause({ code, message }: Pick<TaskError, 'code' | 'message'>): Cause {
  const common = firstLine(message)
    .replace(UUIDS, '…')
    .replace(PATHS, '…')
    .replace(LONG_HEX, '…')
    .replace(NUMBERS, '#')
    .replace(SPACE, ' ')
    .slice(0, MESSAGE_MAX);
  return { id: hashText(`${code} ${common}`), code, message: common };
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
export function asWorded(cause: Cause, { message }: Pick<TaskError, 'message'>): Cause {
  return { ...cause, message: firstLine(message).replace(SPACE, ' ').slice(0, MESSAGE_MAX) };
}

function firstLine(message: string): string {
  // Only the start of a huge message is scanned.
  const [line = ''] = hideTextTokens(message)
    .slice(0, 4 * MESSAGE_MAX)
    .trim()
    .split('\n');
  return line;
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
