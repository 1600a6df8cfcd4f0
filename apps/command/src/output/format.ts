import { formatDuration } from '@reeve/base';
import type { BlobReference, Progress, TaskReport, TaskSpec, TaskStatus, TaskSummary } from '@reeve/sdk';
import { splitAttempts } from '@reeve/tasks/resumptions';
import { isWorkflow } from '@reeve/tasks/task';
import { formatValue } from '@reeve/tasks/value-text';
import type { Colors } from './colors.ts';

type State = TaskSummary['state'];

export function paintState(state: State, colors: Colors): (text: string) => string {
  const paints: Readonly<Record<State, (text: string) => string>> = {
    waiting: colors.yellow,
    running: colors.blue,
    succeeded: colors.green,
    failed: colors.red,
    lost: colors.red,
    cancelled: colors.dim,
    expired: colors.dim,
  };
  return paints[state];
}

/** Formats the handler and payload, or the command, on one line. */
export function describeWork({ work }: Pick<TaskSpec, 'work'>): string {
  if (work.kind === 'command') return work.shell ?? work.argv.map(shellQuote).join(' ');
  if (work.payloadBlob !== undefined) return `${work.handler} ${describeBlob(work.payloadBlob)}`;
  // Show only the input of a workflow. "reeve workflows get" shows its steps.
  const payload = isWorkflow({ work }) ? (work.payload as { readonly input?: unknown }).input : work.payload;
  return payload === null || payload === undefined ? work.handler : `${work.handler} ${formatValue(payload)}`;
}

/** Formats the size and the beginning of a large value. */
export function describeBlob({ bytes, preview }: BlobReference): string {
  return `(${formatBytes(bytes)}) ${preview}…`;
}

/** Formats the labels and memory that a task requires, or returns undefined if there are none. */
export function formatRequirements({ on = {}, memoryMb }: Pick<TaskSpec, 'on' | 'memoryMb'>): string | undefined {
  const memory = memoryMb === undefined ? [] : [`${memoryMb} MiB of memory`];
  const demands = [...Object.entries(on).map(([name, value]) => `${name}=${value}`), ...memory];
  return demands.length === 0 ? undefined : demands.join(', ');
}

/** Formats tags, or returns undefined if there are none. */
export function tagsText(tags: TaskSpec['tags'] = {}): string | undefined {
  const texts = Object.entries(tags).map(([name, value]) => `${name}=${value}`);
  return texts.length === 0 ? undefined : texts.join(', ');
}

/** Quotes a word for a POSIX shell, unless it needs no quotes. */
export function shellQuote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** Formats the time since a timestamp: `3m 20s`. Clock skew never makes it negative. */
export function ago(time: number, now: number): string {
  return formatDuration(Math.max(0, now - time));
}

/** Formats a timestamp as local time, followed by the relative time. */
export function formatTime(time: number, now: number): string {
  const at = new Date(time);
  if (Number.isNaN(at.getTime())) return 'date out of range';
  const two = (count: number) => String(count).padStart(2, '0');
  const date = `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
  const clock = `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`;
  const distance = time > now ? `in ${formatDuration(time - now)}` : `${ago(time, now)} ago`;
  return `${date} ${clock} (${distance})`;
}

/** The duration of the last attempt, if known. */
function tookMs({ startedAt, finishedAt }: TaskStatus): number | undefined {
  return startedAt === undefined ? undefined : Math.max(0, finishedAt - startedAt);
}

/** Describes why a task is waiting, where it is running, or its outcome. */
export function describeState(task: TaskReport): string {
  if (task.status !== undefined) return describeStatus(task.status);
  if (task.assignment !== undefined) {
    const who = `attempt ${splitAttempts(task).attempts} on ${task.assignment.workerId}`;
    if (task.reason !== undefined) return `${who}; ${task.reason.message}`;
    return task.progress === undefined ? who : `${who}, ${describeProgress(task.progress)}`;
  }
  return task.reason?.message ?? '';
}

/** Formats task progress: `40 %, page 12 of 30`. */
export function describeProgress({ fraction, note }: Pick<Progress, 'fraction' | 'note'>): string {
  const share = `${Math.floor(fraction * 100)} %`;
  return note === undefined ? share : `${share}, ${note}`;
}

/** Formats the outcome of a task on one line. */
export function describeStatus(status: TaskStatus): string {
  const took = tookMs(status);
  const { attempts } = splitAttempts({ status });
  const parts = [
    status.error === undefined ? undefined : `${status.error.code}: ${inOneLine(status.error.message)}`,
    took === undefined ? undefined : `took ${formatDuration(took)}`,
    attempts > 1 ? `${attempts} attempts` : undefined,
  ];
  // An error message may be a sentence, whose full stop must not precede the comma.
  return parts
    .filter((part) => part !== undefined)
    .reduce((line, part) => (line === '' ? part : `${line.replace(/\.$/, '')}, ${part}`), '');
}

export function inOneLine(text: string): string {
  return text.trim().replaceAll(/(?<!\s)\s*\n\s*/g, ' ');
}

/** Adds thousands separators. Avoids `toLocaleString`, which takes 50 ms to load locale data. */
export function withThousands(number: number): string {
  return String(number).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** Formats a count with its noun: `1 task`, `2,000 tasks`. */
export function count(number: number, noun: string): string {
  return `${withThousands(number)} ${noun}${number === 1 ? '' : 's'}`;
}

/** Formats a size in binary units: `512 bytes`, `1.5 MiB`. */
export function formatBytes(bytes: number): string {
  if (bytes < 1024) return count(bytes, 'byte');
  return bytes < 1024 ** 2 ? `${(bytes / 1024).toFixed(1)} KiB` : `${(bytes / 1024 ** 2).toFixed(1)} MiB`;
}

/** Formats the local time of day: `14:05:09`. */
export function formatClock(at: number): string {
  return new Date(at).toTimeString().slice(0, 8);
}
