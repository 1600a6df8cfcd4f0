import { CodedError } from './errors.ts';

export interface TextFacts {
  readonly code: 'text_unreadable';
  readonly source: string;
  readonly advice: string;
}

/** The input is not text in an encoding that Reeve reads. */
export class TextError extends CodedError<TextFacts> {
  constructor(source: string, reason: string) {
    const advice = 'Save it as UTF-8, or convert it with iconv.';
    super({ code: 'text_unreadable', source, advice }, `${source} cannot be read as text: ${reason}`);
  }
}

const BYTE_ORDER_MARKS: Readonly<Record<string, string>> = { '255,254': 'UTF-16LE', '254,255': 'UTF-16BE' };

/** Text is UTF-8, unless its first two bytes declare UTF-16, as in the files that Windows PowerShell writes. */
function encodingOf([first, second]: Uint8Array): string {
  return BYTE_ORDER_MARKS[`${first},${second}`] ?? 'UTF-8';
}

/** With a `problem`, the text ends where that problem is. It is phrased to follow a line number. */
export interface Decoded {
  readonly text: string;
  readonly problem?: string;
}

/** Returns a function that decodes the consecutive parts of the text that starts with `head`. */
export function createDecoder(head: Uint8Array): (part: Uint8Array, options?: { stream: boolean }) => Decoded {
  const encoding = encodingOf(head);
  const [strict, lenient] = [new TextDecoder(encoding, { fatal: true }), new TextDecoder(encoding)];
  return (part, options) => {
    const text = lenient.decode(part, options);
    try {
      strict.decode(part, options);
    } catch {
      return { text: text.slice(0, text.indexOf('\uFFFD')), problem: `is not ${encoding}` };
    }
    const zero = text.indexOf('\0');
    if (zero < 0) return { text };
    return { text: text.slice(0, zero), problem: 'is binary data, or UTF-16 without a byte order mark' };
  };
}

/** @throws TextError with the line number */
export function decodeText(bytes: Uint8Array, { source }: { readonly source: string }): string {
  const { text, problem } = createDecoder(bytes)(bytes);
  if (problem !== undefined) throw new TextError(source, `line ${text.split('\n').length} ${problem}`);
  return text;
}

/** Decodes a PEM file, which can contain comments in any encoding around its blocks. */
export function decodePem(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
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

/** Lists the first `max` names, and counts the others. */
export function formatNames(names: readonly string[], max = 10): string {
  return names.slice(0, max).join(', ') + (names.length > max ? ` and ${names.length - max} more` : '');
}
