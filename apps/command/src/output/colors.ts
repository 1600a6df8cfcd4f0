import { styleText } from 'node:util';
import { controlSequence } from './terminal-text.ts';

const STYLES = ['bold', 'dim', 'red', 'green', 'yellow', 'blue', 'cyan'] as const;
type Style = (typeof STYLES)[number];

/** Color functions. They return the text unchanged when color is disabled. */
export type Colors = Readonly<Record<Style, (text: string) => string>> & { readonly isColorSupported: boolean };

/** The inputs that decide on color. NO_COLOR and FORCE_COLOR override the TTY check (no-color.org, force-color.org). */
export interface ColorFacts {
  readonly isTTY: boolean;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Enables color on a terminal. NO_COLOR takes precedence over FORCE_COLOR. */
export function colorsFor({ isTTY, env }: ColorFacts): Colors {
  const forced = isSet(env.FORCE_COLOR) && env.FORCE_COLOR !== '0';
  const isColorSupported = !isSet(env.NO_COLOR) && (forced || (isTTY && env.TERM !== 'dumb'));
  const paints = STYLES.map((style) => [style, isColorSupported ? toPaint(style) : String]);
  return { ...Object.fromEntries(paints), isColorSupported };
}

/** Uses the marked control sequences that `terminalText` lets through. */
function toPaint(style: Style): (text: string) => string {
  const [open = '', close = ''] = styleText(style, '|', { validateStream: false })
    .split('|')
    .map((sequence) => controlSequence(sequence.slice('\u001b['.length)));
  return (text) => `${open}${text}${close}`;
}

function isSet(variable: string | undefined): boolean {
  return variable !== undefined && variable !== '';
}
