import { MASK } from '@reeve/tasks';

/** Any part of a value with this length is removed, so a quote is found even if it is truncated or escaped. */
const WINDOW = 6;
/** A shorter value would match almost any text. */
const VALUE_LENGTH_MIN = 3;
const VALUES_LENGTH_MAX = 64 * 1024;
const STAR = 0x2a;

/** How many bytes around a range of a log decide what is removed from it. */
export const CONTEXT_BYTES = WINDOW - 1;

/** Removes the strings and numbers of sensitive values from texts that may quote them. */
export class Scrubber {
  readonly #texts: readonly string[];
  #inText: Fragments | undefined;
  #inBytes: Fragments | undefined;

  private constructor(texts: readonly string[]) {
    this.#texts = texts;
  }

  /** Returns undefined if the values are too large to search for. */
  static of(values: readonly unknown[]): Scrubber | undefined {
    const texts = new Set<string>();
    let length = 0;
    const pending = [...values];
    while (pending.length > 0) {
      const value = pending.pop();
      if (typeof value === 'object') for (const member of Object.values(value ?? {})) pending.push(member);
      const text = typeof value === 'string' || typeof value === 'number' ? String(value) : '';
      if (text.length < VALUE_LENGTH_MIN || texts.has(text)) continue;
      length += text.length;
      if (length > VALUES_LENGTH_MAX) return undefined;
      texts.add(text).add(JSON.stringify(text).slice(1, -1));
    }
    return new Scrubber([...texts]);
  }

  scrubText(text: string): string {
    this.#inText ??= new Fragments(this.#texts);
    let [scrubbed, at] = ['', 0];
    for (const { from, to } of this.#inText.find(text)) {
      scrubbed += text.slice(at, from) + MASK;
      at = to;
    }
    return scrubbed + text.slice(at);
  }

  /** Overwrites with stars, so that the offsets in a log stay the same. */
  scrubBytes(bytes: Buffer): Buffer {
    this.#inBytes ??= new Fragments(this.#texts.map((text) => Buffer.from(text).toString('latin1')));
    const scrubbed = Buffer.from(bytes);
    for (const { from, to } of this.#inBytes.find(bytes.toString('latin1'))) scrubbed.fill(STAR, from, to);
    return scrubbed;
  }
}

class Fragments {
  readonly #fragments = new Set<string>();
  /** By the hash of the first characters, a bit for each length of such a fragment. It spares most lookups. */
  readonly #lengths = new Uint8Array(2 ** 16);

  constructor(texts: readonly string[]) {
    for (const text of texts) {
      const length = Math.min(WINDOW, text.length);
      for (let at = 0; at + length <= text.length; at += 1) {
        this.#fragments.add(text.slice(at, at + length));
        const hash = hashStart(text, at);
        this.#lengths[hash] = (this.#lengths[hash] ?? 0) | (1 << length);
      }
    }
  }

  /** Returns the ranges that fragments cover, in order, with adjacent ones merged. */
  find(text: string): readonly { readonly from: number; readonly to: number }[] {
    const ranges: { from: number; to: number }[] = [];
    for (let at = 0; at + VALUE_LENGTH_MIN <= text.length; at += 1) {
      const lengths = this.#lengths[hashStart(text, at)] ?? 0;
      for (let length = VALUE_LENGTH_MIN; lengths >> length > 0 && at + length <= text.length; length += 1) {
        if ((lengths & (1 << length)) === 0 || !this.#fragments.has(text.slice(at, at + length))) continue;
        const last = ranges.at(-1);
        if (last !== undefined && last.to >= at) last.to = Math.max(last.to, at + length);
        else ranges.push({ from: at, to: at + length });
      }
    }
    return ranges;
  }
}

function hashStart(text: string, at: number): number {
  return (text.charCodeAt(at) * 1681 + text.charCodeAt(at + 1) * 41 + text.charCodeAt(at + 2)) & 0xffff;
}
