import type { Octets } from '@reeve/wire';

const ASCII_MAX = 127;

/** Returns the UTF-8 bytes of a string as octets. An ASCII string is returned unchanged. */
export function toOctets(text: string): Octets {
  for (let i = 0; i < text.length; i += 1) {
    if (text.charCodeAt(i) > ASCII_MAX) {
      const bytes = Buffer.from(text, 'utf8');
      return bytes.latin1Slice(0, bytes.length);
    }
  }
  return text;
}
