import { randomInt } from 'node:crypto';

/**
 * The prefix that marks this process's own control sequences. It is random, so text from a task, znode or server cannot
 * forge it. It looks like color parameters, so tables do not count it as width.
 */
const OWN = `\u001b[${randomInt(1_000, 10_000)};${randomInt(1_000, 10_000)};`;

/** Characters that move the cursor, set colors, break lines or change the text direction. */
const COMMANDS = /(?![\n\t])[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/** Creates a marked ECMA-48 control sequence, such as `31m`, which `terminalText` lets through. */
export function controlSequence(code: string): string {
  return `${OWN}${code}`;
}

/** Escapes the control characters in untrusted text, except newlines and tabs. */
export function plainText(text: string): string {
  return text.replaceAll('\r\n', '\n').replace(COMMANDS, escaped);
}

/** Escapes all control characters except this process's marked sequences. */
export function terminalText(text: string): string {
  return text.split(OWN).map(plainText).join('\u001b[');
}

/** Escapes the terminal control characters that `JSON.stringify` leaves in place. */
export function terminalJson(json: string): string {
  return json.replace(COMMANDS, escaped);
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
