interface Field {
  readonly low: number;
  readonly high: number;
  readonly names?: readonly string[];
}

const FIELDS: readonly Field[] = [
  { low: 0, high: 59 },
  { low: 0, high: 23 },
  { low: 1, high: 31 },
  { low: 1, high: 12, names: ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'] },
  { low: 0, high: 7, names: ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'] },
];
const PART = /^(?:\*|(\w+)(?:-(\w+))?)(?:\/([1-9]\d*))?$/;

/** Removes duplicate values. Cron daemons accept `0,7` and `1-5,3`, but the expression parser rejects them. */
export function withoutRepeats(times: string): string {
  if (!times.includes(',')) return times;
  return times
    .split(' ')
    .map((text, at) => (text.includes(',') ? dedupeField(text, FIELDS[at]) : text))
    .join(' ');
}

function dedupeField(text: string, field: Field | undefined): string {
  const values = field === undefined ? undefined : expandField(text, field);
  if (field === undefined || values === undefined) return text;
  // Sunday has two numbers.
  const isWeekday = field.high === 7;
  const different = [...new Set(isWeekday ? values.map((value) => value % 7) : values)].toSorted((a, b) => a - b);
  if (different.length === values.length) return text;
  // A day field that starts with "*" is combined with the other day field by AND. As a list of numbers it would be OR.
  if (!text.startsWith('*')) return different.join(',');
  return different.length === (isWeekday ? 7 : field.high - field.low + 1) ? '*' : text;
}

/** Expands a field into its values, including duplicates. Returns undefined if it is invalid. */
function expandField(text: string, { low, high, names = [] }: Field): readonly number[] | undefined {
  const toNumber = (word: string) => {
    const name = names.indexOf(word.toLowerCase());
    return name < 0 ? Number(word) : name + low;
  };
  const values: number[] = [];
  for (const part of text.split(',')) {
    const found = PART.exec(part);
    if (found === null) return undefined;
    const [, from, to = from, step = '1'] = found;
    const [first, last] = from === undefined ? [low, high] : [toNumber(from), toNumber(to ?? from)];
    if (!(first >= low && last <= high && first <= last)) return undefined;
    for (let value = first; value <= last; value += Number(step)) values.push(value);
  }
  return values;
}
