import { messageOf } from '@reeve/base';
import { InvalidArgumentError } from 'commander';
import { CliError } from '../cli-error.ts';

/** Wraps a parser so that it throws commander's error type, whose message names the option. */
export function optionValue<T>(parse: (text: string) => T): (text: string) => T {
  return (text) => {
    try {
      return parse(text);
    } catch (error) {
      const advice = error instanceof CliError ? (error.facts.advice ?? '') : '';
      throw new InvalidArgumentError(`${messageOf(error)}. ${advice}`.trimEnd());
    }
  };
}

/** Returns the parser of an option that can be repeated. */
export function repeatable<T>(parse: (text: string) => T): (text: string, before?: readonly T[]) => readonly T[] {
  return (text, before = []) => [...before, parse(text)];
}
