/** The public API, grouped by owner. For example, `reeve tasks list` has `--limit=…`. */
export type ApiList = ReadonlyMap<string, ReadonlySet<string>>;

const WIDTH = 118;
const HEAD = `# What programs and scripts may use: exports, options of commands (ARGUMENT-1 is the first word behind them), fields of
# JSON, paths of HTTP. Nothing is taken out of this list. \`npm run api:write\` adds what is new (CONTRIBUTING.md, Promises).
`;

/** Parses the output of `formatApi`. */
export function parseApi(text: string): ApiList {
  const blocks = text.split(/\n(?=\S)/).filter((block) => !block.startsWith('#') && block.trim() !== '');
  return new Map(
    blocks.map((block) => {
      const [name = '', ...lines] = block.split('\n');
      return [name, new Set(lines.flatMap((line) => line.split(' ').filter((item) => item !== '')))];
    }),
  );
}

/** Formats the list as sorted names, each followed by its items. */
export function formatApi(api: ApiList): string {
  const blocks = [...api].sort(([a], [b]) => (a < b ? -1 : 1));
  return HEAD + blocks.map(([name, items]) => `\n${name}\n${wrapped([...items].sort())}`).join('');
}

export function unionOf(lists: readonly ApiList[]): ApiList {
  const names = new Set(lists.flatMap((list) => [...list.keys()]));
  return new Map([...names].map((name) => [name, new Set(lists.flatMap((list) => [...(list.get(name) ?? [])]))]));
}

/** Returns one line for each item of `listed` that is missing from `today`. */
export function missingFrom(today: ApiList, listed: ApiList): readonly string[] {
  return [...listed].flatMap(([name, items]) => {
    const there = today.get(name);
    if (there === undefined) return [`${name} is gone`];
    return [...items].filter((item) => !there.has(item)).map((item) => `${name}: ${item} is gone`);
  });
}

function wrapped(items: readonly string[]): string {
  const lines: string[] = [];
  for (const item of items) {
    const last = lines.at(-1);
    if (last === undefined || last.length + item.length >= WIDTH) lines.push(`  ${item}`);
    else lines[lines.length - 1] = `${last} ${item}`;
  }
  return lines.map((line) => `${line}\n`).join('');
}
