import { messageOf } from './errors.ts';

/** The password in `scheme://user:password@host`. */
const URL_PASSWORD = /(:\/\/[^\s/:@"']*):[^\s/"']+@/g;

/** Redacts the passwords of URLs in a text. */
export function withoutPasswords(text: string): string {
  return text.includes('@') ? text.replace(URL_PASSWORD, '$1:***@') : text;
}

/**
 * Returns a command's name for logs and messages: its program without arguments. A whole command line or a leading
 * variable assignment is cut after its first name, since the rest may hold secrets.
 */
export function programName(word: string): string {
  const [name = ''] = word.split(/[\s=]/, 1);
  return name === word ? word : `${name}…`;
}

/** Returns the message of a `JSON.parse` error without the quoted input. */
export function jsonProblem(error: unknown): string {
  return messageOf(error).replace(/, (?:\.{3})?".*"(?:\.{3})? is not valid JSON$/s, '');
}
