export function parseList<T extends string>(flag: string, text: string, known: readonly T[]): readonly T[] {
  return [...new Set(text.split(',').map((name) => name.trim()))].map((name) => {
    if (known.includes(name as T)) return name as T;
    throw invalidFlag(flag, name, `Use one or more of: ${known.join()}`);
  });
}

export function parseCount(flag: string, text: string): number {
  const count = Number(text);
  if (!Number.isInteger(count) || count < 1) throw invalidFlag(flag, text, 'Use a whole number, such as 3.');
  return count;
}

export function invalidFlag(flag: string, value: string, advice: string): RangeError {
  return new RangeError(`Invalid ${flag} ${JSON.stringify(value.slice(0, 200))}. ${advice}`);
}
