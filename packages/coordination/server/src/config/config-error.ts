import { CodedError } from '@reeve/base';
import { redactValue } from './secret-keys.ts';

/** One error in a configuration file. */
export interface ConfigProblem {
  readonly key: string;
  /** `***` for a secret. */
  readonly value: string;
  /** The file, if it is not the main configuration file. */
  readonly file?: string;
  /** The 1-based line number, or 0 if the key is missing. */
  readonly line: number;
  /** A description of the valid values, or of the fix. */
  readonly allowed: string;
}

/** A non-fatal problem in a configuration file. */
export interface ConfigWarning {
  readonly key: string;
  readonly line: number;
  readonly message: string;
}

/** Describes a key that the file must have. */
export function missingKey(key: string, allowed: string): ConfigProblem {
  return { key, value: '', line: 0, allowed };
}

/** All errors in a configuration file. */
export interface ConfigFacts {
  readonly code: 'config_invalid';
  readonly file: string;
  readonly problems: readonly ConfigProblem[];
}

/** The configuration has invalid or missing settings. */
export class ConfigError extends CodedError<ConfigFacts> {
  constructor(file: string, found: readonly ConfigProblem[]) {
    const problems = found.map((problem) => ({ ...problem, value: redactValue(problem.key, problem.value) }));
    super(
      { code: 'config_invalid', file, problems },
      problems.map((problem) => formatProblem(file, problem)).join('\n'),
    );
  }
}

function formatProblem(mainFile: string, { key, value, line, allowed, file = mainFile }: ConfigProblem): string {
  if (line === 0) return `${file}: ${key}${value === '' ? ' is missing' : `=${value}`}: ${allowed}`;
  return `${file}, line ${line}: ${key}=${value}: ${allowed}`;
}
