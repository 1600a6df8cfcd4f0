export const BLANKS_ADVICE = 'Remove it: names that look the same would not match.';

const STRAY_BLANK = /^[\s\u200B\u2060]|[\s\u200B\u2060]$/;

/** Whether a name starts or ends with a blank. Only new names are checked, because stored ones may have one. */
export function hasStrayBlank(name: unknown): boolean {
  return typeof name === 'string' && STRAY_BLANK.test(name);
}
