import { InvalidArgumentError } from 'commander';

/** Parses a hexadecimal (`0x1f4`) or decimal zxid. */
export function zxid(text: string): number {
  const number = /^(?:0x[0-9a-f]+|\d+)$/i.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new InvalidArgumentError('Expected a zxid, such as 0x1f4 or 500.');
}

/** Parses a hexadecimal session id and normalizes it for comparison. */
export function sessionText(text: string): string {
  const digits = text.replace(/^0x/i, '');
  if (/^[0-9a-f]{1,16}$/i.test(digits)) return digits.toLowerCase().padStart(16, '0');
  throw new InvalidArgumentError('Expected a session id, such as 0x10000a2b3c40000.');
}
