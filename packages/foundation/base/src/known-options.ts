import { nearest } from './nearest.ts';

const QUOTED_CHARACTERS_MAX = 200;

/** The names of the options `T`. As an object literal, it fails to compile if it lacks a name or has another. */
export type OptionNames<T> = { readonly [Name in keyof T]-?: true };

export interface OptionRules {
  /** The function or the option that takes the options, such as `connect()`. */
  readonly of: string;
  readonly known: readonly string[];
  /** Returns a sentence that replaces the suggestion of the nearest name. */
  readonly findHint?: (name: string) => string | undefined;
}

/** Describes options that are no object, or the first unknown option whose value is not undefined. */
export function findOptionsProblem(
  options: unknown,
  { of, known, findHint }: OptionRules,
): { readonly message: string; readonly advice: string } | undefined {
  const refuse = (message: string) => ({ message, advice: `The options are ${known.join(', ')}.` });
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    return refuse(`The options of ${of} must be an object; got ${quoteValue(options)}.`);
  if ('addEventListener' in options) return refuse(`The options of ${of} must be an object; got an AbortSignal.`);
  // A known option is not read, because its getter may read a file.
  const name = Object.keys(options).find((key) => !known.includes(key) && Reflect.get(options, key) !== undefined);
  if (name === undefined) return undefined;
  const meant = nearest(name.slice(0, QUOTED_CHARACTERS_MAX), known);
  const hint = findHint?.(name) ?? (meant === undefined ? '' : `Did you mean "${meant}"?`);
  return refuse(`Unknown option ${quoteValue(name)} of ${of}. ${hint}`.trim());
}

/** Refuses an unknown option. @param of the function or the option that takes the options */
export type OptionsCheck = <T>(options: T, of: string, names: OptionNames<NoInfer<T>>) => void;

/** Builds the check of a package, which throws that package's error. */
export function buildOptionsCheck(toError: (message: string, options: unknown) => Error): OptionsCheck {
  return (options, of, names) => {
    const problem = findOptionsProblem(options, { of, known: Object.keys(names) });
    if (problem !== undefined) throw toError(`${problem.message} ${problem.advice}`, options);
  };
}

/** Formats a caller's value for an error message. */
export function quoteValue(value: unknown): string {
  const text = String(value);
  const excerpt = text.length > QUOTED_CHARACTERS_MAX ? `${text.slice(0, QUOTED_CHARACTERS_MAX)}…` : text;
  return typeof value === 'string' ? JSON.stringify(excerpt) : excerpt;
}
