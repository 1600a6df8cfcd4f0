import { CodedError } from './errors.ts';

/** A text's encoding and the length of its byte order mark. */
export interface TextForm {
  readonly encoding: 'UTF-8' | 'UTF-16LE' | 'UTF-16BE' | 'UTF-32';
  readonly markBytes: number;
}

/** Number of leading bytes needed to detect the encoding. */
export const TEXT_HEAD_BYTES = 4;

export interface TextFacts {
  readonly code: 'text_unreadable';
  readonly source: string;
  readonly advice: string;
}

/** The text's encoding is unknown or unsupported. */
export class TextError extends CodedError<TextFacts> {
  constructor(source: string, reason: string) {
    const advice = 'Save it as UTF-8, or convert it with iconv.';
    super({ code: 'text_unreadable', source, advice }, `${source} cannot be read as text: ${reason}`);
  }
}

/** The input's name for errors, and a fallback encoding for invalid UTF-8. Without one, such input is rejected. */
export interface TextSource {
  readonly source: string;
  readonly otherwise?: 'Latin-1';
}

/** Detects the encoding from the first bytes. Windows editors write a byte order mark, and its shells write UTF-16. */
export function textForm(head: Uint8Array): TextForm {
  const [a, b, c, d] = head;
  if (a === 0xef && b === 0xbb && c === 0xbf) return { encoding: 'UTF-8', markBytes: 3 };
  if (a === 0xff && b === 0xfe) {
    return c === 0 && d === 0 ? { encoding: 'UTF-32', markBytes: 4 } : { encoding: 'UTF-16LE', markBytes: 2 };
  }
  if (a === 0xfe && b === 0xff) return { encoding: 'UTF-16BE', markBytes: 2 };
  if (a === 0 && b === 0 && c === 0xfe && d === 0xff) return { encoding: 'UTF-32', markBytes: 4 };
  // Without a mark, UTF-16 text that starts with ASCII has a zero byte beside each character.
  if (a !== 0 && b === 0 && c !== 0 && d === 0) return { encoding: 'UTF-16LE', markBytes: 0 };
  if (a === 0 && b !== 0 && c === 0 && d !== 0) return { encoding: 'UTF-16BE', markBytes: 0 };
  return { encoding: 'UTF-8', markBytes: 0 };
}

/**
 * Decodes UTF-8 or UTF-16, with or without a byte order mark.
 *
 * @throws TextError for any other encoding
 */
export function decodeText(bytes: Buffer, { source, otherwise }: TextSource): string {
  const { encoding, markBytes } = textForm(bytes);
  const body = bytes.subarray(markBytes);
  if (encoding === 'UTF-32') throw new TextError(source, 'it is UTF-32');
  if (encoding !== 'UTF-8') return decodeUtf16(body, { source, encoding });
  const text = decodeUtf8(body);
  if (text !== undefined) return text;
  if (otherwise === 'Latin-1') return body.toString('latin1');
  throw new TextError(source, describeInvalidUtf8(body));
}

/** Decodes UTF-8. Returns undefined if the bytes are invalid. */
export function decodeUtf8(bytes: Buffer): string | undefined {
  const text = bytes.toString('utf8');
  // The text may contain a genuine replacement character.
  return !text.includes('\uFFFD') || Buffer.from(text).equals(bytes) ? text : undefined;
}

/** Describes bytes that are not UTF-8, phrased to follow their location. */
export function notUtf8(bytes: Buffer): string {
  return bytes.indexOf(0) >= 0 ? 'is binary data' : 'is not UTF-8, but perhaps Windows-1252 (ANSI)';
}

function decodeUtf16(body: Buffer, { source, encoding }: { source: string; encoding: string }): string {
  if (body.length % 2 !== 0) throw new TextError(source, `it is truncated ${encoding}`);
  return (encoding === 'UTF-16LE' ? body : Buffer.from(body).swap16()).toString('utf16le');
}

function describeInvalidUtf8(body: Buffer): string {
  for (let start = 0, line = 1; start < body.length; line += 1) {
    const end = body.indexOf(10, start);
    const bytes = body.subarray(start, end < 0 ? body.length : end);
    if (decodeUtf8(bytes) === undefined) return `line ${line} ${notUtf8(bytes)}`;
    start += bytes.length + 1;
  }
  return notUtf8(body);
}

/** Puts an IPv6 address in brackets, as URLs and `host:port` require. */
export function bracketIpv6(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}

/** Formats a zxid as ZooKeeper does: `0x100000002`. */
export function formatZxid(zxid: number): string {
  return `0x${zxid.toString(16)}`;
}

/** Whether only this machine can reach an address. */
export function isLoopback(host: string): boolean {
  return /^(localhost|127\.\d+\.\d+\.\d+|::1)$/i.test(host);
}
