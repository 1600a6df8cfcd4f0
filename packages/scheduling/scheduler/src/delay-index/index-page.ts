import { tryParseJson } from '@reeve/base';
import { ROW, ROW_WORDS } from './row-table.ts';

/** 128 KiB of rows. Even with a long queue name for each, a page stays below the 1 MB of a znode. */
export const PAGE_ROWS_MAX = 4_096;

/** Rows as they are stored. The queue of a row is a position in `queues`. */
export interface IndexPage {
  readonly queues: readonly string[];
  readonly words: Int32Array;
}

const LINE_FEED = 0x0a;
const WORD_BYTES = Int32Array.BYTES_PER_ELEMENT;

export function countRows({ words }: IndexPage): number {
  return words.length / ROW_WORDS;
}

/**
 * Returns a line of JSON, followed by the rows as little-endian words.
 *
 * @param treeId identifies the tree whose zxids are in the fingerprints
 */
export function encodePage({ queues, words }: IndexPage, treeId: string): Buffer {
  const head = Buffer.from(`${JSON.stringify({ v: 1, treeId, queues })}\n`);
  const rows = new DataView(new ArrayBuffer(words.byteLength));
  for (let at = 0; at < words.length; at += 1) rows.setInt32(at * WORD_BYTES, words[at] as number, true);
  return Buffer.concat([head, new Uint8Array(rows.buffer)]);
}

/** Returns undefined for a page that is unreadable or was copied from another tree. */
export function decodePage(data: Buffer | null, treeId: string): IndexPage | undefined {
  const start = (data?.indexOf(LINE_FEED) ?? -1) + 1;
  if (data === null || start === 0 || (data.length - start) % (ROW_WORDS * WORD_BYTES) !== 0) return undefined;
  const { v, treeId: own, queues } = Object(tryParseJson(data.subarray(0, start)));
  if (v !== 1 || own !== treeId || !Array.isArray(queues) || queues.some((queue) => typeof queue !== 'string'))
    return undefined;
  const rows = new DataView(data.buffer, data.byteOffset + start, data.length - start);
  const words = new Int32Array(rows.byteLength / WORD_BYTES);
  for (let at = 0; at < words.length; at += 1) words[at] = rows.getInt32(at * WORD_BYTES, true);
  for (let at = ROW.queueAndPage; at < words.length; at += ROW_WORDS)
    if ((words[at] as number) >>> 0 >= queues.length) return undefined;
  return { queues, words };
}

/** Collects up to `PAGE_ROWS_MAX` rows. */
export class PageBuilder {
  readonly #words = new Int32Array(PAGE_ROWS_MAX * ROW_WORDS);
  readonly #queues = new Map<string, number>();
  #size = 0;

  get isFull(): boolean {
    return this.#size === PAGE_ROWS_MAX;
  }

  add(source: Int32Array, start: number, queue: string): void {
    const number = this.#queues.get(queue) ?? this.#queues.size;
    this.#queues.set(queue, number);
    this.#words.set(source.subarray(start, start + ROW_WORDS), this.#size * ROW_WORDS);
    this.#words[this.#size * ROW_WORDS + ROW.queueAndPage] = number;
    this.#size += 1;
  }

  build(): IndexPage {
    return { queues: [...this.#queues.keys()], words: this.#words.subarray(0, this.#size * ROW_WORDS) };
  }
}
