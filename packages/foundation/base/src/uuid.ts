const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Random words for 512 ids. Fetching them per id would cost a tenth of a submit. */
const pool = new Uint32Array(1_024);
let taken = pool.length;
let timeMs = 0;
let sequence = 0;

/**
 * Generates a UUID of version 7 (RFC 9562) with a counter, so ids sort by creation time, also within one millisecond.
 * Those of Node.js do not, and the `uuid` package would add a tenth to the start-up time.
 */
export function v7(): string {
  const now = Date.now();
  if (now > timeMs) {
    timeMs = now;
    // Starting in the lower half of the 32-bit counter leaves room for two billion ids.
    sequence = takeRandom() >>> 1;
  } else sequence += 1;
  const random = takeRandom();
  return [
    toHex(timeMs / 2 ** 32) + toHex(timeMs / 2 ** 16),
    toHex(timeMs),
    toHex(0x7000 | (sequence >>> 20)),
    toHex(0x8000 | ((sequence >>> 6) & 0x3fff)),
    toHex((sequence << 10) | (takeRandom() & 0x3ff)) + toHex(random >>> 16) + toHex(random),
  ].join('-');
}

function takeRandom(): number {
  if (taken === pool.length) {
    crypto.getRandomValues(pool);
    taken = 0;
  }
  taken += 1;
  return pool[taken - 1] as number;
}

/** Formats the lowest 16 bits. */
function toHex(value: number): string {
  return `${HEX[(value >>> 8) & 0xff]}${HEX[value & 0xff]}`;
}
