import type { LogPart } from '../task-logs/attempt-text.ts';
import { CONTEXT_BYTES, type Scrubber } from './scrubber.ts';

export type LogText = Extract<LogPart, { readonly kind: 'text' }>;

interface ScrubOptions {
  readonly scrubber: Scrubber;
  /** For a followed log, whose task gains values. Returns the scrubber for the part that has just been read. */
  readonly refresh?: (() => Promise<Scrubber>) | undefined;
  /** The first offset to yield. A negative one counts from the end. */
  readonly from: number;
}

const NEWLINE = 0x0a;

/** Reads and scrubs a log. It looks beyond each end of a part, so that no choice of offsets splits a value. */
export async function* scrubLog<Return>(
  read: (from: number) => AsyncGenerator<LogText, Return>,
  { scrubber: first, refresh, from }: ScrubOptions,
): AsyncGenerator<LogText, Return> {
  let scrubber = first;
  const parts = read(from < 0 ? from - CONTEXT_BYTES : Math.max(0, from - CONTEXT_BYTES));
  /** The bytes that are held back, after those that were yielded last. */
  let kept: LogText | undefined;
  let sentTo = 0;
  const take = (text: LogText, to: number): LogText => {
    const bytes = scrubber.scrubBytes(text.bytes).subarray(sentTo - text.from, to - text.from);
    const taken = { ...text, from: sentTo, bytes };
    sentTo = to;
    return taken;
  };
  let start: number | undefined;
  for (;;) {
    const next = await parts.next();
    const isAdjacent = !next.done && kept !== undefined && next.value.from === endOf(kept);
    if (kept !== undefined && !isAdjacent && sentTo < endOf(kept)) yield take(kept, endOf(kept));
    if (next.done) return next.value;
    const part = next.value;
    if (refresh !== undefined && part.bytes.length > 0) scrubber = await refresh();
    const text =
      isAdjacent && kept ? { ...part, from: kept.from, bytes: Buffer.concat([kept.bytes, part.bytes]) } : part;
    if (kept === undefined) start = from < 0 ? part.total + from : from;
    else if (!isAdjacent) start = undefined;
    sentTo = Math.max(isAdjacent ? sentTo : part.from, Math.min(start ?? 0, endOf(text)));
    // A follower gets a whole line at once.
    yield take(text, Math.max(sentTo, endOf(text) - (text.bytes.at(-1) === NEWLINE ? 0 : CONTEXT_BYTES)));
    const keptFrom = Math.max(text.from, sentTo - CONTEXT_BYTES);
    kept = { ...text, from: keptFrom, bytes: text.bytes.subarray(keptFrom - text.from) };
  }
}

function endOf({ from, bytes }: LogText): number {
  return from + bytes.length;
}
