const NAME = /^\P{Cc}{1,256}$/u;

/** Accepts a name as grants and roles write it. A digest identity loses its password or hash. */
export function toPersonName(given: string): string {
  return given
    .trim()
    .replace(/^(email|user):\s*/i, '')
    .replace(/^(digest:[^:]*):.*/s, '$1');
}

/** Says why the text cannot name one person. */
export function findNameFault(name: string): string | undefined {
  const isOne = NAME.test(name) && !/^(group:|world:|\*)/i.test(name);
  return isOne ? undefined : 'name one person, such as ada@example.com or sasl:ada';
}
