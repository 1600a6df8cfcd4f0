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
  // Keys are stored, and their format is not fixed, so an equal message also identifies a problem.
  const isSame = (a: ReportedProblem, b: Problem) => a.key === b.key || a.message === b.message;
  const began = problems.filter((problem) => !before.problems.some((known) => isSame(known, problem)));
  const ended = before.problems.filter((known) => !problems.some((problem) => isSame(known, problem)));
  if (began.length + ended.length === 0 || now - before.at < INTERVAL_MS_MIN) return undefined;
  return {
    event: buildProblemEvent({ began, ended, open: problems.length }, now),
    reported: { at: now, problems: problems.map((one) => ({ key: one.key, ...toSummary(one) })) },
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
    began: began
      .slice(0, PROBLEMS_MAX)
      .map((one) => ({ ...toSummary(one), severity: one.severity, ...(one.advice && { advice: one.advice }) })),
    ended: ended.slice(0, PROBLEMS_MAX).map(toSummary),
    open,
  };
  return { type: 'problems.changed', timestamp: new Date(now).toISOString(), text: formatText(began, ended), data };
}

function toSummary({ code, message, since }: Change['ended'][number]) {
  return { code, message, ...(since !== undefined && { since }) };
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
