import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count, withThousands } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import { plainText } from '@reeve/command/output/terminal-text';
import { parseTime, TIME_FORMS } from '@reeve/console/moment';
import { type AuditReport, readAudit } from '@reeve/operations/audit';
import { getSession } from '@reeve/sdk/following';
import {
  AUDIT_ACTIONS,
  AUDIT_CATEGORIES,
  AUDIT_LIMIT_MAX,
  AUDIT_OUTCOMES,
  type AuditEntry,
  type AuditFilter,
  describeGap,
  expandAction,
  formatAuditPosition,
  parseAuditPosition,
} from '@reeve/tasks/audit';

const LIMIT = 100;
const PER_CATEGORY = 20;

/** Parsed options of `reeve audit`. */
export interface RawAudit {
  readonly since?: string;
  readonly until?: string;
  readonly by?: string;
  readonly address?: string;
  readonly action?: readonly string[];
  readonly object?: string;
  readonly outcome?: readonly string[];
  readonly category?: readonly string[];
  readonly limit?: number;
  readonly all?: true;
  readonly before?: string;
}

/** Exits with `unreachable` if history does not answer, so that no script takes a partial export for a whole one. */
export async function showAudit(context: Context, raw: RawAudit): Promise<ExitCode> {
  const { output, signal } = context;
  if (raw.all && raw.limit !== undefined) throw usageError('--all cannot be combined with --limit', 'Remove one.');
  const filter = toFilter(raw);
  let before = raw.before === undefined ? undefined : parseAuditPosition(raw.before);
  if (raw.before !== undefined && before === undefined)
    throw usageError(`Invalid position ${quote(raw.before)}`, 'Pass the value that the previous listing printed.');
  const perCategory = [...Object.values(filter), raw.limit, raw.all, before].every((value) => value === undefined);
  let left = raw.all ? Number.POSITIVE_INFINITY : (raw.limit ?? (perCategory ? PER_CATEGORY : LIMIT));
  return withReeve(context, async (reeve) => {
    let shown = 0;
    let report: AuditReport;
    do {
      const request = { ...filter, before, perCategory, limit: Math.min(left, AUDIT_LIMIT_MAX) };
      report = await readAudit(getSession(reeve), request, { signal });
      const { entries } = report;
      await showTable(output, COLUMNS, entries);
      shown += entries.length;
      left -= entries.length;
      before = report.next;
    } while (before !== undefined && left > 0 && report.incomplete === undefined);
    // Print the gaps separately, unless the filter selects them and they are already among the entries.
    const areGapsListed = filter.category?.includes('gaps') ?? filter.action?.includes('audit.gap');
    if (output.format === 'json' && !areGapsListed && raw.before === undefined)
      for (const gap of report.gaps) await output.json(gap);
    if (shown === 0) output.note('No entries found.');
    for (const note of listNotes(report)) output.note(plainText(note));
    return report.incomplete === undefined ? EXIT_CODES.ok : EXIT_CODES.unreachable;
  });
}

function toFilter({ since, until, by, address, object, action, outcome, category }: RawAudit): AuditFilter {
  const toTime = (text: string | undefined) => {
    const span = text === undefined ? undefined : parseTime(text, { now: Date.now(), clocks: 'local' });
    if (text !== undefined && !span) throw usageError(`Invalid time ${quote(text)}`, `Examples: ${TIME_FORMS}.`);
    return span?.from;
  };
  if ([by, address, object].some((text) => text?.trim() === ''))
    throw usageError('--by, --address and --object require a value', 'Example: --by ci.');
  return {
    since: toTime(since),
    until: toTime(until),
    by,
    address,
    object,
    action: expandWords(action, { noun: 'action', known: AUDIT_ACTIONS, expand: expandAction }),
    outcome: expandWords(outcome, { noun: 'outcome', known: AUDIT_OUTCOMES }),
    category: expandWords(category, { noun: 'category', known: AUDIT_CATEGORIES }),
  };
}

interface Vocabulary<Word> {
  readonly noun: string;
  readonly known: readonly Word[];
  readonly expand?: (text: string) => readonly Word[];
}

function expandWords<Word>(words: readonly string[] | undefined, { noun, known, expand }: Vocabulary<Word>) {
  const found = words?.flatMap((word) => {
    const values = expand?.(word) ?? known.filter((one) => one === word);
    if (values.length === 0) throw usageError(`Unknown ${noun} ${quote(word)}`, `Valid values: ${known.join(', ')}.`);
    return values;
  });
  return found && [...new Set(found)];
}

function listNotes({ next, shortened, gaps, endsAt, archived, incomplete, absentConsoles = [] }: AuditReport) {
  const keeper = archived ? 'History keeps' : 'Without history, the coordinators keep';
  return [
    ...(next ? [`There may be more. Continue with --before ${formatAuditPosition(next)}, or pass --all.`] : []),
    ...(shortened
      ? [`Older entries are not shown for: ${shortened.join(', ')}. Use --category, --since or --all.`]
      : []),
    ...Object.entries(endsAt).map(([name, at]) => `${keeper} "${name}" only since ${formatSecond(at)}.`),
    ...gaps.map((gap) => `Gap from ${formatSecond(gap.firstAt)} to ${formatSecond(gap.lastAt)}. ${describeGap(gap)}`),
    ...absentConsoles.map(
      (host) => `A console on ${host} has lost its session, and may hold entries that are not stored.`,
    ),
    ...(incomplete ? [`Warning: ${incomplete.message}`] : []),
  ];
}

/** In local time, as `--since` reads it. */
function formatSecond(time: number): string {
  if (time === 0) return 'the start';
  const local = new Date(time - new Date(time).getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, 19).replace('T', ' ');
}

const COLUMNS: readonly Column<AuditEntry>[] = [
  { head: 'TIME', text: ({ firstAt }) => formatSecond(firstAt) },
  { head: 'BY', text: ({ by, unverified }) => (unverified ? `${by} (unverified)` : by) },
  { head: 'ADDRESS', text: ({ address = '' }) => address },
  { head: 'ACTION', text: ({ action, times }) => (times === 1 ? action : `${action} (${withThousands(times)} times)`) },
  {
    head: 'OBJECT',
    text: ({ object = '', taskIds }) => (taskIds ? count(taskIds.length, 'task') : object),
    widthMax: 48,
  },
  { head: 'OUTCOME', text: ({ outcome, reason }) => (reason === undefined ? outcome : `${outcome}: ${reason}`) },
  {
    head: 'DETAILS',
    text: ({ call, about }) => (Object.keys(about).length === 0 ? call : `${call} ${JSON.stringify(about)}`),
  },
];
