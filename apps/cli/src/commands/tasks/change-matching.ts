import { setTimeout } from '@reeve/base/timers';
import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { count } from '@reeve/command/output/format';
import { barStream, showProgress } from '@reeve/command/output/progress';
import { withAuditLog } from '@reeve/operations/audit/write-audit';
import type { Reeve, RetryFlags } from '@reeve/sdk';
import type { ChangeOrder, ChangeProgress, Selection } from '@reeve/sdk/changing';
import { changeTasks, getSession, selectTasks } from '@reeve/sdk/changing';
import type { Change, ChangeChoice } from '@reeve/task-index';
import { isMistakenTimestamp, TIME_FIELDS } from '@reeve/task-index';
import { prompt } from '../../input/prompt.ts';
import {
  countsText,
  DONE,
  describeArchived,
  describeContinuation,
  outcomeText,
  QUESTIONS,
} from '../../output/bulk-change.ts';
import { FILTER_OPTIONS, type RawFilter, toFilter } from './filter-options.ts';
import { pickRetryFlags } from './retry-flags.ts';

/** After Ctrl-C, in-flight changes get this long to finish, so that the final count is accurate. */
const GRACE_MS = 3_000;
/** A change of more tasks than this takes several seconds. */
const LONG_CHANGE_TASKS = 1_000;

/** Parsed options of a bulk change. */
export interface RawChange extends RawFilter, Omit<RetryFlags, 'force'> {
  readonly all?: true;
  readonly yes?: true;
  readonly dryRun?: true;
  readonly includeOnce?: true;
  readonly perSecond?: number;
  readonly limit?: number;
  readonly upTo?: number;
  readonly reason?: string;
  readonly to?: string;
  readonly cascade?: true;
  readonly force?: true;
}

/** Options that cannot be combined with task ids. */
const BULK_OPTIONS = [...FILTER_OPTIONS, 'all', 'dryRun', 'includeOnce', 'perSecond', 'limit', 'upTo'] as const;

/** Whether tasks are selected by filter rather than by id. @throws CliError `usage` for both or neither */
export function isByFilter(ids: readonly string[], raw: RawChange): boolean {
  const given = BULK_OPTIONS.filter((name) => raw[name] !== undefined);
  const isByRelease = ids.length === 0 && raw.fromRelease !== undefined;
  const isFiltered = raw.all === true || isByRelease || FILTER_OPTIONS.some((name) => raw[name] !== undefined);
  if (ids.length > 0 && given.length > 0)
    throw usageError(
      'Task ids cannot be combined with filter options, or with options of a bulk change such as --dry-run',
      'Pass either ids or filters.',
    );
  if (ids.length === 0 && !isFiltered)
    throw usageError('No tasks were selected', 'Pass task ids, filters such as --state or --handler, or --all.');
  return isFiltered;
}

/** Counts the matching tasks, asks for confirmation, and applies the change. */
export async function changeMatching(context: Context, what: Change, raw: RawChange): Promise<ExitCode> {
  const { output } = context;
  const isInteractive = process.stdin.isTTY === true && output.format === 'text';
  if (raw.yes === undefined && raw.dryRun === undefined && !isInteractive)
    throw usageError(
      'Confirmation is required when not running interactively; nothing was changed',
      'Pass --yes, or --dry-run to count the matching tasks.',
    );
  requirePlausibleTimes(raw);
  const { upTo = Date.now() } = raw;
  const filter = (await toFilter(raw, Math.min(upTo, Date.now()))) ?? {};
  const once = raw.includeOnce === true ? { once: 'too' as const } : {};
  const choice: ChangeChoice = { do: what, filter, upTo, ...once };
  return withReeve(context, async (reeve) => {
    const selection = await scanTasks(context, reeve, { choice, raw });
    const { taskIds, counts, incomplete, archived, warning } = selection;
    if (incomplete !== undefined) output.note(`Warning: ${incomplete.message}`);
    if (warning !== undefined) output.note(`Warning: ${warning}`);
    if (archived !== undefined) output.note(describeArchived(archived));
    if (raw.dryRun === true)
      await output.show({ ...counts, ...(archived && { archived }), incomplete, warning, upTo: choice.upTo }, () =>
        countsText(counts, output),
      );
    else if (output.format === 'text') await output.line(countsText(counts, output));
    const missesArchive = what === 'delete' && incomplete !== undefined;
    if (raw.dryRun === true || (counts.tasks === 0 && output.format === 'text' && !missesArchive)) return EXIT_CODES.ok;
    if (
      raw.yes === undefined &&
      counts.tasks > 0 &&
      !(await confirm(context, formatQuestion(what, { ...raw, tasks: taskIds.length, all: counts.tasks })))
    )
      return EXIT_CODES.ok;
    context.onChange?.({ tasks: taskIds.length });
    const call = { by: localIdentity(), unverified: true, call: `reeve tasks ${what}` } as const;
    return withAuditLog(
      getSession(reeve),
      (record) =>
        changeAll(context, reeve, { raw, what, upTo, audit: (step) => record({ ...step, ...call }), ...selection }),
      () => output.note('Warning: the audit log lacks some of the changed tasks.'),
    );
  });
}

function requirePlausibleTimes(raw: RawChange): void {
  const wrong = TIME_FIELDS.find((name) => isMistakenTimestamp(name, Number(raw[name])));
  if (wrong === undefined) return;
  throw usageError(
    `Invalid time ${quote(raw[wrong] ?? '')}: as milliseconds since the epoch, that is before 1974`,
    'For an age, add a unit, as in 2h. Multiply epoch seconds by 1000. To select all tasks, pass --all.',
  );
}

async function scanTasks(
  { output, signal }: Context,
  reeve: Reeve,
  { choice, raw }: { readonly choice: ChangeChoice; readonly raw: RawChange },
): Promise<Selection> {
  const progress = showProgress({ label: 'tasks scanned', total: 0, stream: barStream(output) });
  try {
    return await selectTasks(getSession(reeve), choice, {
      ...raw,
      signal,
      onScanned: (tasks) => progress.advance(tasks),
    });
  } finally {
    progress.stop();
  }
}

interface Confirmation {
  readonly tasks: number;
  readonly all: number;
  readonly to?: string;
}

function formatQuestion(what: Change, { tasks, all, to }: Confirmation): string {
  const which = tasks < all ? `${count(tasks, 'task')} of them` : 'them';
  return QUESTIONS[what](which, to);
}

async function confirm({ output, signal }: Context, question: string): Promise<boolean> {
  if (/^y(es)?$/i.test(await prompt(`${question} [y/N] `, signal))) return true;
  output.note('Nothing was changed.');
  return false;
}

interface BulkChange extends Selection, Pick<ChangeOrder, 'audit'> {
  readonly raw: RawChange;
  readonly what: Change;
  readonly upTo: number;
}

async function changeAll(
  context: Context,
  reeve: Reeve,
  { raw, what, upTo, audit, taskIds, finishedUntil, queuedUntil, stillFitting, scope, incomplete }: BulkChange,
): Promise<ExitCode> {
  const { output, signal: stop } = context;
  const late = new AbortController();
  stop.addEventListener('abort', () => setTimeout(() => late.abort(), GRACE_MS).unref(), { once: true });
  const { signal } = late;
  const { to, perSecond, reason, cascade } = raw;
  const order = {
    do: what,
    to,
    perSecond,
    reason,
    cascade,
    ...pickRetryFlags(raw),
    by: localIdentity(),
    audit,
    taskIds,
    finishedUntil,
    queuedUntil,
    stillFitting,
    scope,
    ...(incomplete && { incomplete }),
  };
  // Print how to continue before a long change starts, because a killed process cannot print it afterwards.
  const isLong = taskIds.length > Math.min(perSecond ?? LONG_CHANGE_TASKS, LONG_CHANGE_TASKS);
  if (isLong && raw.upTo === undefined) output.note(`If this is interrupted, ${describeContinuation(upTo)}.`);
  const progress = showProgress({ label: DONE[what], total: taskIds.length, stream: barStream(output) });
  let last: ChangeProgress = { done: 0, skipped: 0, failed: 0, tasks: taskIds.length };
  const processed = ({ done, skipped, failed }: ChangeProgress) => done + skipped + failed;
  try {
    for await (const update of changeTasks(getSession(reeve), order, { signal, stop })) {
      progress.advance(processed(update) - processed(last));
      last = update;
      if (output.format === 'json') await output.json({ ...update, incomplete });
    }
  } catch (error) {
    progress.stop();
    // The step that failed may have changed some of its tasks.
    output.note(
      last.done > 0 ? outcomeText(what, last, upTo) : `Once the cause is fixed, ${describeContinuation(upTo)}.`,
    );
    throw error;
  } finally {
    progress.stop();
  }
  output.note(outcomeText(what, last, upTo));
  if (processed(last) < taskIds.length) return EXIT_CODES.interrupted;
  return last.failed > 0 ? EXIT_CODES.refused : EXIT_CODES.ok;
}
