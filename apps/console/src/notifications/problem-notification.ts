import type { NoticeEvent } from '@reeve/tasks';
import type { Problem } from '../api/schemas/responses.ts';
import { TEXT_CHARACTERS_MAX } from './chat-text.ts';
import type { ReportedProblem, ReportedProblems } from './notify-store.ts';

/** Minimum interval between notifications. */
const INTERVAL_MS_MIN = 60_000;
const PROBLEMS_MAX = 50;

/** A notification and the state to record once it is sent. */
export interface ProblemNotification {
  readonly event: NoticeEvent;
  readonly reported: ReportedProblems;
}

/**
 * Builds a notification for new and resolved problems. Returns `undefined` if nothing changed or the last one was too
 * recent.
 */
export function buildNotification(
  problems: readonly Problem[],
  before: ReportedProblems,
  now: number,
): ProblemNotification | undefined {
  const open = new Map(problems.map((problem) => [identify(problemKey(problem)), problem]));
  const known = new Set(before.problems.map(({ key }) => identify(key)));
  const began = [...open].filter(([identity]) => !known.has(identity)).map(([, problem]) => problem);
  const ended = before.problems.filter(({ key }) => !open.has(identify(key)));
  if (began.length + ended.length === 0 || now - before.at < INTERVAL_MS_MIN) return undefined;
  const reported = [...open.values()].map((problem) => toReported(problemKey(problem), problem));
  return {
    event: buildProblemEvent({ began, ended, open: open.size }, now),
    reported: { at: now, problems: reported },
  };
}

export interface Change {
  readonly began: readonly Problem[];
  readonly ended: readonly Pick<Problem, 'code' | 'message' | 'since'>[];
  /** Number of current problems. */
  readonly open: number;
}

export function buildProblemEvent({ began, ended, open }: Change, now: number): NoticeEvent {
  const data = {
    began: began.slice(0, PROBLEMS_MAX).map(({ code, severity, message, since, advice }) => {
      return { code, severity, message, ...(since !== undefined && { since }), ...(advice && { advice }) };
    }),
    ended: ended.slice(0, PROBLEMS_MAX).map(({ code, message, since }) => {
      return { code, message, ...(since !== undefined && { since }) };
    }),
    open,
  };
  return { type: 'problems.changed', timestamp: new Date(now).toISOString(), text: formatText(began, ended), data };
}

/** Identifies a problem independently of its counts and times. */
function problemKey({ code, filter, message }: Problem): string {
  return `${code} ${filter === undefined ? message.replaceAll(/\d+/g, '#') : JSON.stringify(filter)}`;
}

/** Strips the wording from a stored key, so that consoles of different releases agree on which problems are new. */
function identify(key: string): string {
  const [code = '', firstWord = ''] = key.split(' ');
  if (firstWord.startsWith('{') || code === 'paused' || code === 'certificate_expiring') return key;
  if (code === 'skipping') return key.split(': ')[0] ?? key;
  return code === 'coordinator_missing' ? `${code} ${key.match(/(?<!\S)\S+:#/g)}` : code;
}

function toReported(key: string, { code, message, since }: Problem): ReportedProblem {
  return { key, code, message, ...(since !== undefined && { since }) };
}

function formatText(began: Change['began'], ended: Change['ended']): string {
  const lines = [
    ...began.map(({ message }) => `✕ ${message}`),
    ...ended.map(({ message }) => `✓ Resolved: ${message}`),
  ];
  let text = '';
  for (const [at, line] of lines.entries()) {
    const rest = `… and ${lines.length - at} more`;
    const next = text === '' ? line : `${text}\n${line}`;
    if (next.length + rest.length + 1 > TEXT_CHARACTERS_MAX) {
      return text === '' ? `${line.slice(0, TEXT_CHARACTERS_MAX - 1)}…` : `${text}\n${rest}`;
    }
    text = next;
  }
  return text;
}
