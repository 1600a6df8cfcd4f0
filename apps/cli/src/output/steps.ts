import { formatElapsed } from '@reeve/command/input/duration';
import { describeBlob, formatTime } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { type Column, renderTable } from '@reeve/command/output/table';
import type { FailedTry, JournalEntry, TaskSteps } from '@reeve/sdk';
import { listEntryReleases, listUndoneSteps, parseChildEntryName, toStepLabel } from '@reeve/tasks/journal';
import { describeCauses } from '@reeve/tasks/task-error';
import { formatValue } from '@reeve/tasks/value-text';

const VALUE_CHARACTERS_MAX = 200;

interface Wait {
  readonly wakeAt?: number | undefined;
  readonly signals?: readonly string[] | undefined;
}

/** Describes a sleep or a signal wait that is not over. */
export function describeWait({ wakeAt, signals }: Wait, now: number): string {
  const until = wakeAt === undefined ? 'without a timeout' : `until ${formatTime(wakeAt, now)}`;
  return signals === undefined ? `sleeps ${until}` : `waits for the signal ${signals.join(' or ')} ${until}`;
}

/** Formats the signals that no wait has consumed, one per line. */
export function formatPendingSignals(signals: TaskSteps['signals'], now: number): string | undefined {
  const lines = signals.map(({ sentAt, ...signal }) => `${describeSignal(signal)}, sent ${formatTime(sentAt, now)}`);
  return lines.length === 0 ? undefined : lines.join('\n');
}

interface StepsView {
  readonly now: number;
  /** Whether the task has finished, so that its pending waits are over. */
  readonly isFinished: boolean;
}

/** Renders the journal of a durable task as a table, followed by a table of its failed tries. */
export function renderSteps(
  entries: readonly JournalEntry[],
  output: Pick<Output, 'colors' | 'width'>,
  view: StepsView,
): string {
  const { colors } = output;
  const undone = listUndoneSteps(entries);
  const paints = { succeeded: colors.green, failed: colors.red, waiting: colors.yellow, retrying: colors.yellow };
  const columns: readonly Column<JournalEntry>[] = [
    { head: 'STEP', text: ({ name }) => toStepLabel(name), widthMax: 40 },
    { head: 'KIND', text: toKind },
    {
      head: 'STATE',
      text: (entry) => (undone.has(entry.name) ? 'undone' : toState(entry, view)),
      paint: (entry) =>
        undone.has(entry.name) ? colors.dim : (paints[toState(entry, view) as keyof typeof paints] ?? colors.dim),
    },
    { head: 'TOOK', text: formatElapsed, align: 'right' },
    ...(entries.some((entry) => listEntryReleases(entry).length > 0)
      ? [{ head: 'RELEASE', text: (entry: JournalEntry) => listEntryReleases(entry).join(', ') }]
      : []),
    { head: 'DETAILS', text: (entry) => formatDetails(entry, view) },
  ];
  return [renderTable(columns, entries, output), ...renderFailedTries(entries, output, view)].join('\n\n');
}

function renderFailedTries(
  entries: readonly JournalEntry[],
  { colors }: Pick<Output, 'colors'>,
  { now }: StepsView,
): readonly string[] {
  const rows = entries.flatMap(({ name, failedTries = [] }) => failedTries.map((tried) => ({ name, ...tried })));
  const columns: readonly Column<(typeof rows)[number]>[] = [
    { head: 'STEP', text: ({ name }) => toStepLabel(name) },
    { head: 'TRY', text: ({ attempt }) => String(attempt), align: 'right' },
    { head: 'FAILED', text: ({ finishedAt }) => formatTime(finishedAt, now) },
    { head: 'TOOK', text: formatElapsed, align: 'right' },
    { head: 'ERROR', text: describeFailedTry },
  ];
  // The end of a line often has the provider's explanation, so lines wrap instead of being cut.
  return rows.length === 0 ? [] : [renderTable(columns, rows, { colors, width: undefined })];
}

function describeFailedTry({ error, fields }: FailedTry): string {
  const causes = describeCauses(error).join(' ');
  return [
    error.message,
    error.code && `(${error.code})`,
    causes && `caused by ${causes}`,
    fields && JSON.stringify(fields),
  ]
    .filter(Boolean)
    .join(' ');
}

function toKind({ kind, undoes }: JournalEntry): string {
  return undoes === undefined ? kind : 'undo';
}

function toState({ name, kind, state, signal, error, closed }: JournalEntry, { isFinished }: StepsView): string {
  if (state === 'failed') return error?.code === 'aborted' ? 'cancelled' : state;
  if (state === 'succeeded' && parseChildEntryName(name) !== undefined) return 'submitted';
  if (state === 'succeeded') return kind === 'signal' && signal === undefined ? 'timed out' : state;
  if (isFinished) return 'discarded';
  if (closed) return 'closed';
  return kind === 'step' ? (error === undefined ? 'pending' : 'retrying') : 'waiting';
}

function formatDetails(entry: JournalEntry, { now, isFinished }: StepsView): string {
  const { kind, state, value, error, signal, failures = 0, wakeAt } = entry;
  const isWaiting = state === 'pending' && !isFinished && !entry.closed;
  if (kind !== 'step')
    return signal === undefined ? (isWaiting ? describeWait(entry, now) : '') : describeSignal(signal);
  const parts = [
    failures > 0 && `${failures} failed attempt${failures === 1 ? '' : 's'}`,
    isWaiting && wakeAt !== undefined && `next at ${formatTime(wakeAt, now)}`,
    error?.code !== 'aborted' && error?.message,
    value !== undefined && abbreviate(value),
    entry.valueBlob !== undefined && describeBlob(entry.valueBlob),
  ];
  return parts.filter(Boolean).join(', ');
}

function describeSignal({ name, by, payload, payloadBlob }: NonNullable<JournalEntry['signal']>): string {
  return [
    name,
    payload !== undefined && abbreviate(payload),
    payloadBlob !== undefined && describeBlob(payloadBlob),
    by !== undefined && `from ${by}`,
  ]
    .filter(Boolean)
    .join(' ');
}

/** `--step` prints the whole value. */
function abbreviate(value: unknown): string {
  const characters = [...formatValue(value).slice(0, 2 * VALUE_CHARACTERS_MAX + 1)];
  return characters.length > VALUE_CHARACTERS_MAX
    ? `${characters.slice(0, VALUE_CHARACTERS_MAX).join('')}…`
    : characters.join('');
}
