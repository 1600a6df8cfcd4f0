/** A crontab line, classified as in crontab(5). */
export type CrontabLine =
  | { readonly kind: 'blank' }
  | { readonly kind: 'comment'; readonly text: string }
  | { readonly kind: 'variable'; readonly name: string; readonly value: string }
  | { readonly kind: 'entry'; readonly times: string; readonly rest: string }
  | { readonly kind: 'wrong'; readonly reason: string };

const VARIABLE = /^(?:"([^"=]+)"|'([^'=]+)'|([^\s"'=][^\s=]*))[ \t]*=[ \t]*(.*)$/s;
/** A "-" before the minute only suppresses the daemon's logging. */
const ENTRY = /^-?(@\S+|(?:\S+[ \t]+){4}\S+)[ \t]+(\S.*)$/s;

/** Parses a line without its line break. */
export function readCrontabLine(line: string): CrontabLine {
  const text = line.replace(/^[ \t]+/, '');
  if (text.trim() === '') return { kind: 'blank' };
  if (text.startsWith('#')) return { kind: 'comment', text: text.replace(/^[#\s]+/, '').trimEnd() };
  const [, double, single, plain, value = ''] = VARIABLE.exec(text) ?? [];
  const name = double ?? single ?? plain;
  if (name !== undefined) return variable(name, value);
  const [, times, rest] = ENTRY.exec(text) ?? [];
  if (times !== undefined && rest !== undefined) return { kind: 'entry', times: times.replace(/[ \t]+/g, ' '), rest };
  return {
    kind: 'wrong',
    reason: 'expected NAME=value, or five time fields (or @daily) and a command, such as "30 2 * * * ./report.sh"',
  };
}

/** Quotes preserve the spaces around a value. Nothing in a value is expanded. */
function variable(name: string, value: string): CrontabLine {
  const [quote = ''] = value;
  if (quote !== '"' && quote !== "'") return { kind: 'variable', name, value: value.trimEnd() };
  const end = value.indexOf(quote, 1);
  if (end > 0 && value.slice(end + 1).trim() === '') return { kind: 'variable', name, value: value.slice(1, end) };
  const what =
    end < 0 ? 'the closing quote is missing' : 'text follows the closing quote; put comments on their own line';
  return { kind: 'wrong', reason: `${name} is invalid: ${what}` };
}
