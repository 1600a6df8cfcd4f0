import type { Commit, Violation } from '../history.ts';
import type { InsertedRow, SimulatedTable } from './simulated-table.ts';

const TASK = /^\/reeve\/tasks\/\w+\/(.+)$/;
const RECEIPT = /^\/reeve\/outboxes\/shop\/receipts\//;

/** Each committed row has exactly one effect, in the order of its serial key. Any other row has none. */
export function* checkOutbox({ rows }: SimulatedTable, commits: readonly Commit[]): Generator<Violation> {
  if (rows.length === 0) return;
  const creates = commits.flatMap(({ changes }) => changes).filter(({ op }) => op === 'create');
  const receipts = creates.filter(({ path }) => RECEIPT.test(path));
  const joins = receipts
    .flatMap(({ data }) => (data as { rows: unknown[][] }).rows)
    .filter((entry) => entry.length > 2);
  // The id of a task or the mark of a signal, in the order of the writes.
  const marks = creates.map(({ path, data }) =>
    path.startsWith('/reeve/signals/') ? (data as { payload?: unknown } | undefined)?.payload : TASK.exec(path)?.[1],
  );
  const toMark = ({ id, request, kind }: InsertedRow) => (kind === 'signal' ? JSON.parse(request).signal.payload : id);
  // `checkEvents` checks the others.
  for (const row of rows.filter(({ kind }) => kind !== 'emit')) {
    const [taskId, mark] = [row.id, toMark(row)];
    const joined = row.kind === 'joins' ? joins.filter(([seq]) => seq === row.seq).length : 0;
    const effects = marks.filter((other) => other === mark).length + joined;
    const isValid = row.committed !== undefined && row.kind !== 'invalid';
    if (row.committed !== undefined && (row.state === 'invalid' && !row.isDeleted) === isValid)
      yield { rule: 'outbox-refused', taskId, message: `row ${row.seq} is ${row.state}: ${row.error}` };
    else if (effects !== Number(isValid) || receipts.filter((one) => listsRow(one.data, row)).length > 1)
      yield { rule: 'outbox-once', taskId, message: `row ${row.seq} has ${effects} effects, or several receipts` };
    const passed = rows.find((other) => precedes(other, row) && marks.indexOf(toMark(other)) > marks.indexOf(mark));
    if (effects > 0 && passed !== undefined)
      yield { rule: 'outbox-order', taskId, message: `row ${row.seq} was submitted before row ${passed.seq}` };
  }
  const deleted = new Set(
    commits.flatMap(({ changes }) => changes).flatMap(({ op, path }) => (op === 'delete' ? path : [])),
  );
  for (const { path } of receipts)
    if (!deleted.has(path)) yield { rule: 'leftover', message: `${path} was not deleted` };
}

function listsRow(receipt: unknown, { seq }: InsertedRow): boolean {
  return (receipt as { rows: unknown[][] }).rows.some(([other]) => other === seq);
}

/** The order of two overlapping transactions is open. */
function precedes(first: InsertedRow, second: InsertedRow): boolean {
  if (first.serialKey === undefined || first.serialKey !== second.serialKey || first.committed === undefined)
    return false;
  return first.transaction === second.transaction ? first.seq < second.seq : first.committed < second.inserted;
}
