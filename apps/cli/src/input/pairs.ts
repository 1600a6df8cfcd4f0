import { InvalidArgumentError } from 'commander';

/** The values of a repeatable `NAME=VALUE` option. */
export type Pairs = Readonly<Record<string, string>>;

/** Parser for a repeatable `NAME=VALUE` option. The last value for a name wins. */
export function addPair(text: string, before: Pairs = {}): Pairs {
  const equals = text.indexOf('=');
  if (equals < 1) throw new InvalidArgumentError('Expected NAME=VALUE.');
  return { ...before, [text.slice(0, equals)]: text.slice(equals + 1) };
}

/** Parser for `--on`. Rejects two different values for one label. */
export function addOnce(text: string, before: Pairs = {}): Pairs {
  return addUnlessOther(text, before, 'a worker has one value per label');
}

/** Parser for `--tag`. Rejects two different values for one tag. */
export function addTag(text: string, before: Pairs = {}): Pairs {
  return addUnlessOther(text, before, 'a task has one value per tag');
}

function addUnlessOther(text: string, before: Pairs, why: string): Pairs {
  const after = addPair(text, before);
  const twice = Object.keys(before).find((name) => after[name] !== before[name]);
  if (twice === undefined) return after;
  throw new InvalidArgumentError(`${twice}=${before[twice]} is already set, and ${why}.`);
}
