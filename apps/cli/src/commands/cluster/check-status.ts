import { CodedError, codeOf, messageOf } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count } from '@reeve/command/output/format';
import type { Problem } from '@reeve/console/answers';
import type { EnsembleView } from '@reeve/console/ensemble';
import { findCoordinatorProblems, gradeProblem } from '@reeve/console/problems';
import type { Overview } from '@reeve/sdk';
import { readEnsemble, readStatus } from './read-status.ts';

/** The lowest severity at which `reeve status --check` exits with a non-zero code. */
export type CheckLevel = 'warning' | 'critical';

/** Exit codes by status (Monitoring Plugins guidelines, "Plugin Return Codes"). */
const STATUS_EXIT_CODES = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const satisfies Record<string, ExitCode>;

export interface CheckResult {
  readonly status: keyof typeof STATUS_EXIT_CODES;
  /** Most severe first. */
  readonly problems: readonly string[];
}

/** Monitoring systems time out after ten seconds, which include the start and the exit of the process. */
const CHECK_MS_MAX = 9_000;
/** A cluster that takes longer to open a session, or to answer one request, counts as down. */
const CONNECT_MS_MAX = 4_000;
const REQUEST_MS_MAX = 3_000;

/** `reeve status --check`: prints one line, further problems on standard error, and returns a monitoring exit code. */
export async function checkStatus(context: Context, level: CheckLevel): Promise<ExitCode> {
  const { output, signal, settings } = context;
  const deadline = performance.now() + CHECK_MS_MAX;
  const query = { settings, ensemble: readEnsemble(settings), signal, timeoutMs: REQUEST_MS_MAX, isThorough: true };
  const [found] = await Promise.allSettled([
    withReeve(context, (reeve) => withinCheckTime(readStatus(reeve, query), deadline - performance.now()), {
      connectTimeoutMs: CONNECT_MS_MAX,
    }),
  ]);
  const ensemble = await query.ensemble;
  signal.throwIfAborted();
  const overview = found.status === 'fulfilled' ? found.value : undefined;
  const verdict =
    found.status === 'fulfilled' ? checkProblems(found.value.problems) : checkFailure(found.reason, ensemble);
  await output.show({ ...verdict, overview, ensemble }, () => monitorLine(verdict, overview));
  for (const line of listFurtherProblems(verdict)) output.note(line);
  return verdict.status === 'warning' && level === 'critical' ? EXIT_CODES.ok : STATUS_EXIT_CODES[verdict.status];
}

/** A cluster that answers every request, but too slowly for all of them, is not down: the error leaves its health unknown. */
export async function withinCheckTime<T>(reads: Promise<T>, msLeft: number): Promise<T> {
  const result = await withTimeout(reads, msLeft);
  if (result !== TIMED_OUT) return result;
  throw new CodedError(
    { code: 'too_slow' },
    `the cluster answers, but reading its status took over ${CHECK_MS_MAX / 1_000} s; run "reeve status", which waits longer`,
  );
}

/** An unreachable cluster is critical, as is a full disk, which opens no sessions. Otherwise its health is unknown. */
export function checkFailure(error: unknown, ensemble?: EnsembleView): CheckResult {
  const known = checkProblems(findCoordinatorProblems({ ensemble, now: Date.now() }));
  if (known.status === 'critical') return { status: 'critical', problems: [...known.problems, messageOf(error)] };
  const isDown = ['unreachable', 'deadline_exceeded'].includes(codeOf(error) ?? '');
  return { status: isDown ? 'critical' : 'unknown', problems: [messageOf(error), ...known.problems] };
}

/** The most severe problem decides the status. */
export function checkProblems(problems: readonly Pick<Problem, 'code' | 'message'>[]): CheckResult {
  const sorted = problems.toSorted((a, b) => STATUS_EXIT_CODES[gradeProblem(b)] - STATUS_EXIT_CODES[gradeProblem(a)]);
  return {
    status: sorted[0] === undefined ? 'ok' : gradeProblem(sorted[0]),
    problems: sorted.map(({ message }) => message),
  };
}

/** Formats the status line, with performance data after the "|" (Monitoring Plugins guidelines). */
export function monitorLine({ status, problems }: CheckResult, overview: Overview | undefined): string {
  const [first = describeHealthy(overview), ...more] = problems;
  const text = `REEVE ${status.toUpperCase()} - ${first}${more.length === 0 ? '' : ` (and ${more.length} more)`}`;
  const line = toPluginText(text);
  if (overview === undefined) return line;
  const { masters, workers, slots, tasks } = overview;
  const figures = Object.entries({ waiting: tasks.waiting, running: tasks.running, masters, workers, slots });
  return `${line} | ${figures.map(([name, value]) => `${name}=${value}`).join(' ')}`;
}

/** Workers, tasks and handlers belong to a namespace, and the check has read only one. */
function describeHealthy(overview: Overview | undefined): string {
  const others = (overview?.namespaces?.length ?? 1) - 1;
  if (others === 0) return 'cluster healthy';
  return `default namespace healthy; ${count(others, 'other namespace')} not checked (use --namespace)`;
}

/** Returns a line for each problem that the status line only counts. */
export function listFurtherProblems({ problems }: CheckResult): readonly string[] {
  return problems.slice(1).map((problem) => `Also: ${toPluginText(problem)}`);
}

function toPluginText(text: string): string {
  return text.replaceAll('|', '/').replaceAll(/\s+/g, ' ');
}
