import type { Progress, TaskReport, TaskSpec, TaskStatus, TaskSummary } from '@reeve/sdk';
import { parseWorkflowName } from '@reeve/tasks/task';
import { formatDuration } from '../input/duration.ts';
import type { Colors } from './colors.ts';

type State = TaskSummary['state'];

/** The colour of a state: what needs a person is red, what is under way blue or yellow. */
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

/** What a task runs, on one line: a handler and its payload, or a command. */
export function describeWork({ work }: Pick<TaskSpec, 'work'>): string {
  if (work.kind === 'command') return work.shell ?? work.argv.map(quote).join(' ');
  // What a workflow consists of is for "reeve workflows get".
  const payload =
    parseWorkflowName(work.handler) === undefined
      ? work.payload
      : (work.payload as { readonly input?: unknown } | null)?.input;
  return payload === null || payload === undefined ? work.handler : `${work.handler} ${JSON.stringify(payload)}`;
}

/** What a task asks of its worker beside queue and handler; undefined where that is nothing. */
export function demandsText({ on = {}, memoryMb }: Pick<TaskSpec, 'on' | 'memoryMb'>): string | undefined {
  const memory = memoryMb === undefined ? [] : [`${memoryMb} MiB of memory`];
  const demands = [...Object.entries(on).map(([name, value]) => `${name}=${value}`), ...memory];
  return demands.length === 0 ? undefined : demands.join(', ');
}

/** What a task is found by; undefined where that is nothing. */
export function tagsText(tags: TaskSpec['tags'] = {}): string | undefined {
  const texts = Object.entries(tags).map(([name, value]) => `${name}=${value}`);
  return texts.length === 0 ? undefined : texts.join(', ');
}

/** `word` as a shell would need it. */
function quote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** How long ago something was: `3m 20s`. A clock that differs a little never makes it negative. */
export function ago(time: number, now: number): string {
  return formatDuration(Math.max(0, now - time));
}

/** A moment for people: local time to the second, and how long ago. */
export function formatTime(time: number, now: number): string {
  const at = new Date(time);
  if (Number.isNaN(at.getTime())) return 'beyond all dates';
  const two = (count: number) => String(count).padStart(2, '0');
  const date = `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
  const clock = `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`;
  const distance = time > now ? `in ${formatDuration(time - now)}` : `${ago(time, now)} ago`;
  return `${date} ${clock} (${distance})`;
}

/** How long the last attempt took, where that is known. */
function tookMs({ startedAt, finishedAt }: TaskStatus): number | undefined {
  return startedAt === undefined ? undefined : Math.max(0, finishedAt - startedAt);
}

/** What there is to know of a task beside its state: why it waits, who is on it, or what came of it. */
export function describeState(task: TaskReport): string {
  if (task.status !== undefined) return describeStatus(task.status);
  if (task.assignment !== undefined) {
    const who = `attempt ${task.assignment.attempt} on ${task.assignment.workerId}`;
    return task.progress === undefined ? who : `${who}, ${describeProgress(task.progress)}`;
  }
  return task.reason?.message ?? '';
}

/** How far a task is: `40 %, page 12 of 30`. */
export function describeProgress({ fraction, note }: Pick<Progress, 'fraction' | 'note'>): string {
  const share = `${Math.floor(fraction * 100)} %`;
  return note === undefined ? share : `${share}, ${note}`;
}

/** What came of a task, on one line. */
export function describeStatus(status: TaskStatus): string {
  const took = tookMs(status);
  const parts = [
    status.error === undefined ? undefined : `${status.error.code}: ${inOneLine(status.error.message)}`,
    took === undefined ? undefined : `took ${formatDuration(took)}`,
    status.attempts > 1 ? `${status.attempts} attempts` : undefined,
  ];
  return parts.filter((part) => part !== undefined).join(', ');
}

function inOneLine(text: string): string {
  return text.trim().replaceAll(/\s*\n\s*/g, ' ');
}

/** A whole number with its thousands apart. `toLocaleString` first loads a library of languages, for 50 ms. */
export function withThousands(number: number): string {
  return String(number).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** `1 task`, `2 tasks`, with thousands apart. */
export function count(number: number, noun: string): string {
  return `${withThousands(number)} ${noun}${number === 1 ? '' : 's'}`;
}

/** A zxid as every tool of the protocol prints it. */
export function zxidText(zxid: number): string {
  return `0x${zxid.toString(16)}`;
}
