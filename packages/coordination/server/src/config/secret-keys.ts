/** Matches the names of keys whose value is a secret or a secret's path, loosely enough to catch misspellings. */
export const SECRET_WORD = 'pas|pwd|secret|superd';

const SECRET_NAME = new RegExp(SECRET_WORD, 'i');
/** An accidental line continuation can make a secret setting part of another key's value. */
const SECRET_SETTING = new RegExp(`(?:${SECRET_WORD})[^\\s=:]*\\s*[=:]`, 'i');

/** Returns the value for display, redacted if it may be a secret. */
export function redactValue(key: string, value: string): string {
  return value !== '' && (SECRET_NAME.test(key) || SECRET_SETTING.test(value)) ? '***' : value;
}

/** Returns the key for display, without any text that was meant to be its value. */
export function redactKey(key: string): string {
  return key.split(/[\s=:]/, 1)[0] ?? '';
}
