import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../controls.tsx';
import { numberText } from '../text/format.ts';

const ROWS_PER_STEP = 100;

/** A table column. On small screens its heading is shown beside each value. */
export interface Column<Row> {
  readonly head: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** `name` is the row header. `actions` holds buttons, and its heading is visually hidden. */
  readonly is?: 'name' | 'number' | 'actions';
}

interface Props<Row> {
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  /** Shown in place of an empty table. */
  readonly children?: ComponentChildren;
}

/** A table whose rows become blocks on small screens. */
export function Rows<Row>({ columns, rows, keyOf, children }: Props<Row>) {
  if (rows.length === 0 && children) return <>{children}</>;
  return (
    <div class="rows-frame">
      <table class="rows">
        <thead>
          <tr>
            {columns.map(({ head, is }) => (
              <th key={head} scope="col" class={is === 'number' ? is : undefined}>
                {is === 'actions' ? <span class="visually-hidden">{head}</span> : head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={keyOf(row)}>
              {columns.map(({ head, cell, is }) =>
                is === 'name' ? (
                  <th key={head} scope="row">
                    {cell(row)}
                  </th>
                ) : (
                  <td
                    key={head}
                    class={is === 'number' ? is : undefined}
                    data-name={is === 'actions' ? undefined : head}
                  >
                    {is === 'actions' ? <div class="row-actions">{cell(row)}</div> : cell(row)}
                  </td>
                ),
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** A table that shows its rows a hundred at a time. */
export function LongRows<Row>({ rows, ...rest }: Props<Row>) {
  const [shown, setShown] = useState(ROWS_PER_STEP);
  return (
    <>
      <Rows {...rest} rows={rows.slice(0, shown)} />
      {rows.length > shown && (
        <p class="bar">
          <Button onClick={() => setShown(shown + ROWS_PER_STEP)}>
            Show more ({numberText(rows.length - shown)} left)
          </Button>
        </p>
      )}
    </>
  );
}
