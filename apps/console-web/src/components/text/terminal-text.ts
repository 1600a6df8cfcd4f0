/** A run of text with one style. */
export interface TextRun {
  readonly text: string;
  /** CSS classes. */
  readonly look: string;
}

/** Matches an ANSI colour sequence such as `ESC [ 1 ; 31 m`. */
const SGR_SEQUENCE = new RegExp(`${String.fromCharCode(27)}\\[([\\d;]*)m`);
const COLOURS = ['', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', ''];
/** Matches characters that could move the cursor or reverse the text direction. */
const CONTROL_CHARACTERS = /(?![\n\t])[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/** Converts ANSI colours to CSS classes and escapes all other control characters. */
export function parseTerminalText(text: string): readonly TextRun[] {
  const parts = text.split(SGR_SEQUENCE);
  const stretches: TextRun[] = [];
  let look: Style = PLAIN;
  for (const [at, part] of parts.entries()) {
    if (at % 2 === 1) look = applyCodes(look, part.split(';').map(Number));
    else if (part !== '')
      stretches.push({ text: escapeControls(part), look: [look.colour, look.weight].join(' ').trim() });
  }
  return stretches;
}

interface Style {
  readonly colour: string;
  readonly weight: '' | 'bold';
}
const PLAIN: Style = { colour: '', weight: '' };

function applyCodes(before: Style, codes: readonly number[]): Style {
  let look = before;
  for (const code of codes) {
    // A 256-colour or true-colour sequence: the remaining numbers are arguments, not codes.
    if (code === 38 || code === 48) return look;
    if (code === 0) look = PLAIN;
    else if (code === 1) look = { ...look, weight: 'bold' };
    else if (code === 22) look = { ...look, weight: '' };
    else if (code === 39) look = { ...look, colour: '' };
    else if (code === 90) look = { ...look, colour: 'grey' };
    else if ((code >= 30 && code <= 37) || (code >= 91 && code <= 97))
      look = { ...look, colour: COLOURS[code % 10] ?? '' };
  }
  return look;
}

/** Replaces characters that could move the cursor or reverse the text direction with escapes. */
export function escapeControls(text: string): string {
  return text.replace(CONTROL_CHARACTERS, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
