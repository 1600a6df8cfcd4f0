import picocolors from 'picocolors';
import { controlSequence } from './terminal-text.ts';

/** Color functions. They return the text unchanged when color is disabled. */
export type Colors = ReturnType<typeof picocolors.createColors>;

/** The inputs that decide on color. NO_COLOR and FORCE_COLOR override the TTY check (no-color.org, force-color.org). */
export interface ColorFacts {
  readonly isTTY: boolean;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Enables color on a terminal. NO_COLOR takes precedence over FORCE_COLOR. */
export function colorsFor({ isTTY, env }: ColorFacts): Colors {
  const forced = isSet(env.FORCE_COLOR) && env.FORCE_COLOR !== '0';
  const colors = picocolors.createColors(!isSet(env.NO_COLOR) && (forced || (isTTY && env.TERM !== 'dumb')));
  return colors.isColorSupported ? ownColors(colors) : colors;
}

/** Rewrites the colors to use the marked control sequences that `terminalText` lets through. */
function ownColors(colors: Colors): Colors {
  const own = Object.entries(colors).map(([name, paint]) => [
    name,
    typeof paint === 'function' ? ownPaint(paint) : paint,
  ]);
  return Object.fromEntries(own) as Colors;
}

function ownPaint(paint: (text: string) => string): (text: string) => string {
  const [open = '', close = ''] = paint('|')
    .split('|')
    .map((sequence) => controlSequence(sequence.slice('\u001b['.length)));
  return (text) => `${open}${text}${close}`;
}

function isSet(variable: string | undefined): boolean {
  return variable !== undefined && variable !== '';
}
