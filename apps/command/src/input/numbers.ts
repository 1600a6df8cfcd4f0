import { InvalidArgumentError } from 'commander';

/** Inclusive bounds. */
export interface Bounds {
  readonly min: number;
  readonly max: number;
}

/** Creates a parser for an integer option. */
export function wholeNumber(bounds: Bounds): (text: string) => number {
  return (text) => {
    const number = Number(text);
    if (/^-?\d+$/.test(text) && number >= bounds.min && number <= bounds.max) return number;
    throw new InvalidArgumentError(`Expected an integer between ${bounds.min} and ${bounds.max}.`);
  };
}

/** A TCP port; 0 lets the system choose a free one. */
export const port = wholeNumber({ min: 0, max: 65_535 });
