/** The figures per task, by scenario and figure. */
export type Costs = Readonly<Record<string, Readonly<Record<string, number>>>>;

/** Formats a table of every figure that differs, in either direction. Returns `undefined` if none does. */
export function formatChanges(recorded: Costs, measured: Costs): string | undefined {
  const rows = Object.keys({ ...recorded, ...measured }).flatMap((scenario) =>
    Object.keys({ ...recorded[scenario], ...measured[scenario] }).flatMap((figure) => {
      const [before, now] = [recorded[scenario]?.[figure], measured[scenario]?.[figure]];
      return before === now ? [] : [[scenario, figure, `${before ?? '-'}`, `${now ?? '-'}`, formatChange(before, now)]];
    }),
  );
  return rows.length === 0 ? undefined : formatTable([['Scenario', 'Per task', 'Recorded', 'Now', 'Change'], ...rows]);
}

function formatChange(before: number | undefined, now: number | undefined): string {
  if (before === undefined || now === undefined) return now === undefined ? 'removed' : 'new';
  return (now - before).toLocaleString('en-US', { signDisplay: 'always', useGrouping: false });
}

function formatTable(rows: readonly (readonly string[])[]): string {
  const toWidth = (column: number) => Math.max(...rows.map((row) => row[column]?.length ?? 0));
  const formatRow = (row: readonly string[]) => row.map((cell, column) => cell.padEnd(toWidth(column))).join('  ');
  return rows.map((row) => formatRow(row).trimEnd()).join('\n');
}
