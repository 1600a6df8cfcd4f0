import type { RetryFlags } from '../results/task-handle.ts';
import { invalidArgument, quoteValue, requireBoolean } from '../submit/argument-checks.ts';

/** Picks the flags of a retry from other options. @throws ReeveError `invalid_argument` */
export function parseRetryFlags({ keep, repeatCaught, from, fromRelease, fresh, force }: RetryFlags): RetryFlags {
  for (const [name, value] of Object.entries({ keep, repeatCaught, fresh, force })) requireBoolean(value, name);
  const starts = Object.entries({ from, fromRelease }).filter(([, value]) => value !== undefined);
  for (const [name, value] of starts) {
    if (typeof value !== 'string' || value === '')
      throw invalidArgument(`Invalid \`${name}\` ${quoteValue(value)}: expected a non-empty string.`);
  }
  if (starts.length + Number(fresh === true) > 1)
    throw invalidArgument('Pass only one of `from` (--from), `fromRelease` (--from-release) and `fresh` (--fresh).');
  if (fresh && (keep || repeatCaught))
    throw invalidArgument('`fresh` (--fresh) keeps nothing, so it cannot be combined with `keep` or `repeatCaught`.');
  return { keep, repeatCaught, from, fromRelease, fresh, force };
}
