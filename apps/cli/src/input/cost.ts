import { InvalidArgumentError } from 'commander';

type Costs = Readonly<Record<string, number>>;

/** Parser for `--cost`. The key may itself contain `=`. */
export function addCost(text: string, before: Costs = {}): Costs {
  const [, key, amount] = /^(.+)=(\d+)$/.exec(text) ?? [];
  if (key === undefined) throw new InvalidArgumentError('Expected a key and a whole number, such as llm:acme=1800.');
  if (Object.hasOwn(before, key) && before[key] !== Number(amount))
    throw new InvalidArgumentError(`${key}=${before[key]} is already set, and a task has one cost per key.`);
  return { ...before, [key]: Number(amount) };
}
