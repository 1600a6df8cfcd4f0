/** The public API, grouped by owner. For example, `reeve tasks list` has `--limit=…`. */
export type ApiList = ReadonlyMap<string, readonly string[]>;

const WIDTH = 118;
const HEAD = `# What programs and scripts may use: exports, options of commands (ARGUMENT-1 is the first word behind them), fields of
# JSON, paths of HTTP. \`npm run api:write\` writes this file.
`;

/** Formats the lists as sorted names, each followed by its items. */
export function formatApi(lists: readonly ApiList[]): string {
  const entries = lists.flatMap((list) => [...list]);
  const owners = Map.groupBy(entries, ([name]) => name);
  const blocks = [...owners.keys()].sort().map((name) => {
    const items = new Set(owners.get(name)?.flatMap(([, listed]) => listed));
    return `\n${name}\n${wrapped([...items].sort())}`;
  });
  return HEAD + blocks.join('');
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
