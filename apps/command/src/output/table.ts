import stringWidth from 'string-width';
import type { Colors } from './colors.ts';
import type { Output } from './output.ts';
import { plainText } from './terminal-text.ts';

/** A table column: its heading and how to render a cell. */
export interface Column<Row> {
  readonly head: string;
  readonly text: (row: Row) => string;
  /** On a terminal, longer cells are truncated to this width. */
  readonly widthMax?: number;
  readonly align?: 'left' | 'right';
  /** The column is left out if all its cells are empty. */
  readonly isOptional?: true;
  /** Returns the color of a row's cell. */
  readonly paint?: (row: Row) => (text: string) => string;
}

export interface TableStyle {
  readonly colors: Colors;
  /** The last column is truncated to fit this width. */
  readonly width: number | undefined;
}

const GAP = '  ';
const LAST_COLUMN_MIN = 12;
/** A longer cell shifts only the rest of its own row, instead of widening the column. */
const ALIGNED_MAX = 60;

/** Prints one JSON value per row, or a table unless there are no rows. */
export async function showTable<Row>(
  output: Output,
  columns: readonly Column<Row>[],
  rows: readonly Row[],
): Promise<void> {
  if (output.format === 'json') for (const row of rows) await output.json(row);
  else if (rows.length > 0) await output.line(renderTable(columns, rows, output));
}

/** Renders a borderless table with a header row. */
export function renderTable<Row>(all: readonly Column<Row>[], rows: readonly Row[], style: TableStyle): string {
  const columns = all.filter(({ isOptional, text }) => !isOptional || rows.some((row) => text(row) !== ''));
  const texts = rows.map((row) => columns.map((column) => cellText(column, row, style)));
  truncateLastColumn(columns, texts, style.width);
  const widths = columns.map((column, at) => columnWidth(column, texts, at));
  const renderRow = (cells: readonly Cell[]) =>
    cells.map((cell, at) => aligned(cell, columns[at], widths[at])).join(GAP);
  const head = columns.map((column) => ({ text: column.head, paint: style.colors.dim }));
  const body = rows.map((row, line) =>
    columns.map((column, at) => ({ text: texts[line]?.[at] ?? '', paint: column.paint?.(row) ?? plain })),
  );
  return [head, ...body].map((cells) => renderRow(cells).trimEnd()).join('\n');
}

interface Cell {
  readonly text: string;
  readonly paint: (text: string) => string;
}

/** The width to which a column's cells are padded. */
function columnWidth<Row>(column: Column<Row>, texts: readonly (readonly string[])[], at: number): number {
  const widths = texts.map((row) => stringWidth(row[at] ?? '')).filter((width) => width <= ALIGNED_MAX);
  return widths.reduce((most, width) => Math.max(most, width), stringWidth(column.head));
}

function aligned<Row>({ text, paint }: Cell, column: Column<Row> | undefined, width = 0): string {
  const padding = ' '.repeat(Math.max(0, width - stringWidth(text)));
  return column?.align === 'right' ? padding + paint(text) : paint(text) + padding;
}

function plain(text: string): string {
  return text;
}

function cellText<Row>(column: Column<Row>, row: Row, style: TableStyle): string {
  const text = plainText(column.text(row).replaceAll(/\s+/g, ' '));
  return style.width === undefined || column.widthMax === undefined ? text : truncate(text, column.widthMax);
}

function truncateLastColumn<Row>(columns: readonly Column<Row>[], texts: string[][], width: number | undefined): void {
  const last = columns.length - 1;
  if (width === undefined || columns[last]?.align === 'right') return;
  const widths = columns.slice(0, last).map((column, at) => columnWidth(column, texts, at));
  for (const row of texts) {
    const used = widths.reduce((sum, most, at) => sum + Math.max(most, stringWidth(row[at] ?? '')) + GAP.length, 0);
    row[last] = truncate(row[last] ?? '', Math.max(LAST_COLUMN_MIN, width - used));
  }
}

/** Truncates text with `…`, without splitting a grapheme. */
function truncate(text: string, room: number): string {
  if (stringWidth(text) <= room) return text;
  let kept = '';
  let used = 0;
  for (const { segment } of new Intl.Segmenter().segment(text)) {
    used += stringWidth(segment);
    if (used >= room) break;
    kept += segment;
  }
  return `${kept}…`;
}
