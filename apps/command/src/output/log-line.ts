import { type Colors, colorsFor } from './colors.ts';
import { plainText, terminalJson, terminalText } from './terminal-text.ts';

/** A parsed line of the log. */
export type LogRecord = Readonly<Record<string, unknown>>;

const LEVELS: Readonly<Record<string, readonly [name: string, color: 'dim' | 'green' | 'yellow' | 'red']>> = {
  20: ['DEBUG', 'dim'],
  30: ['INFO', 'green'],
  40: ['WARN', 'yellow'],
  50: ['ERROR', 'red'],
  60: ['FATAL', 'red'],
};
/** The width of `coordinator`. */
const NAME_COLUMNS = 11;
const INDENT = '\n    ';

/**
 * Returns the formatter of JSON lines for standard error. Control characters are escaped in both formats, because
 * piped JSON may also end up on a terminal.
 */
export function chooseLogFormat(): (json: string) => string {
  if (!process.stderr.isTTY) return terminalJson;
  const colors = colorsFor({ isTTY: true, env: process.env });
  return (json) => formatLogLine(JSON.parse(json) as LogRecord, colors);
}

/** Formats a record for a terminal. Continuation lines are indented, so they cannot pose as log lines. */
export function formatLogLine(record: LogRecord, colors: Colors): string {
  const { time, level, name, component = name, msg = '', pid: _pid, hostname: _hostname, ...fields } = record;
  const [label, color] = LEVELS[String(level)] ?? ['TRACE', 'dim'];
  const entries = flatten(fields);
  const isBlock = (value: unknown) => typeof value === 'string' && value.includes('\n');
  const details = entries.filter(([, value]) => !isBlock(value)).map(([key, value]) => `${key}=${formatValue(value)}`);
  const head = [
    colors.dim(new Date(Number(time)).toTimeString().slice(0, 8)),
    colors[color](label.padEnd(5)),
    colors.cyan(plainText(String(component)).padEnd(NAME_COLUMNS)),
    plainText(String(msg)),
    ...(details.length === 0 ? [] : [colors.dim(` ${plainText(details.join(' '))}`)]),
  ];
  const blocks = entries.filter(([, value]) => isBlock(value)).map(([key, value]) => plainText(`${key}: ${value}`));
  return `${terminalText([head.join(' '), ...blocks].join('\n').replaceAll('\n', INDENT))}\n`;
}

/** Lifts the fields of nested objects, such as the stack of an error. */
function flatten(fields: object): (readonly [string, unknown])[] {
  return Object.entries(fields).flatMap(([key, value]: [string, unknown]) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.entries(value).map(([inner, member]) => [`${key}.${inner}`, member] as const)
      : [[key, value] as const],
  );
}

function formatValue(value: unknown): string {
  if (typeof value === 'number') return String(Number.isInteger(value) ? value : Number(value.toFixed(3)));
  return typeof value === 'string' && /^[^\s"=]+$/.test(value) ? value : JSON.stringify(value);
}
