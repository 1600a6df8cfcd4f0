import { findMissingStandby, type HistoryState, listBlobProblems } from '@reeve/task-store';
import { type Finding, withSubject } from './problem.ts';

/** A gap counts as a problem for a day after it last grew. */
const GAP_MS = 24 * 3_600_000;

/** Reports an outage of task history, problems of its blob store, and runs that were deleted before they were archived. */
export function findHistoryProblems(history: HistoryState | undefined, now: number): readonly Finding[] {
  if (history === undefined) return [];
  const problems = listBlobProblems(history).map(
    (problem): Finding => ({
      ...withSubject(problem),
      severity: problem.code === 'blob_store_failing' ? 'warning' : 'error',
    }),
  );
  const advice = 'Run "reeve history status" for details.';
  if (history.servers.length === 0) {
    problems.push({
      code: 'history_unavailable',
      severity: 'warning',
      message:
        'No history process is connected to the coordinators: finished tasks are not archived, and archived ones cannot be read',
      advice:
        'If one is running, it is frozen or cannot reach them. Otherwise start one with "reeve serve" or "reeve history", or turn history off with "reeve history disable".',
    });
  } else if (history.problem !== undefined) {
    const message = `Finished tasks are not being archived: ${history.problem}`;
    problems.push({ code: 'history_failing', severity: 'warning', message, advice });
  }
  const standby = findMissingStandby(history);
  if (standby !== undefined) problems.push({ code: 'history_standby_missing', severity: 'warning', ...standby });
  const gaps = history.gaps.filter(({ at }) => now - at < GAP_MS);
  if (gaps.length === 0) return problems;
  const runs = gaps.reduce((sum, { count }) => sum + count, 0);
  const subject = runs === 1 ? '1 finished run is' : `${runs.toLocaleString('en')} finished runs are`;
  const amount = gaps.some(({ count }) => count === 0) ? 'Finished runs may be' : `Up to ${subject}`;
  const since = Math.min(...gaps.map(({ from }) => from));
  return [
    ...problems,
    { code: 'history_gap', severity: 'warning', message: `${amount} missing from history`, since, advice },
  ];
}
