import { codeOf, messageOf } from '@reeve/base';
import type { Overview } from '@reeve/sdk';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { count } from '../../output/format.ts';

/** From which level on `reeve status --check` ends with another exit code than 0. */
export const CHECK_LEVELS = ['warning', 'critical'] as const;
export type CheckLevel = (typeof CHECK_LEVELS)[number];

/** How Reeve is, and the exit code that monitors read (Monitoring Plugins guidelines, "Plugin Return Codes"). */
const EXIT_CODE_OF = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const satisfies Record<string, ExitCode>;

/** What a monitor is told. */
export interface Verdict {
  readonly status: keyof typeof EXIT_CODE_OF;
  /** What is wrong, the worst first. */
  readonly problems: readonly string[];
}

/** Monitors give up after ten seconds; connecting and asking share less than that. */
const CONNECT_MS_MAX = 4_000;
const ASK_MS_MAX = 3_000;

/** Reasons to wait that do not pass by themselves. */
const STUCK: ReadonlySet<string> = new Set([
  'queue_not_served',
  'handler_not_loaded',
  'commands_not_run',
  'labels_not_offered',
  'memory_not_offered',
  'workers_draining',
  'slots_held_by_parents',
]);

/** `reeve status --check`: one line, and an exit code. */
export async function checkStatus(context: Context, level: CheckLevel): Promise<ExitCode> {
  const { output, signal } = context;
  const found = await overviewOrFailure(context);
  signal.throwIfAborted();
  const verdict = 'failure' in found ? verdictOnFailure(found.failure) : verdictOn(found.overview);
  await output.show({ ...verdict, ...('overview' in found ? found : {}) }, () =>
    monitorLine(verdict, 'overview' in found ? found.overview : undefined),
  );
  return verdict.status === 'warning' && level === 'critical' ? EXIT_CODES.ok : EXIT_CODE_OF[verdict.status];
}

async function overviewOrFailure(
  context: Context,
): Promise<{ readonly overview: Overview } | { readonly failure: unknown }> {
  const ask = { signal: context.signal, timeoutMs: ASK_MS_MAX };
  try {
    return { overview: await withReeve(context, (reeve) => reeve.status(ask), { connectTimeoutMs: CONNECT_MS_MAX }) };
  } catch (failure) {
    return { failure };
  }
}

/** Who does not answer does not work; whatever else prevents an answer says nothing of how Reeve is. */
export function verdictOnFailure(error: unknown): Verdict {
  const isDown = ['unreachable', 'deadline_exceeded'].includes(codeOf(error) ?? '');
  return { status: isDown ? 'critical' : 'unknown', problems: [messageOf(error)] };
}

/** How Reeve is: `critical` when no task can run, `warning` when some wait for what is not there. */
export function verdictOn({ primary, workers, reasons, lostWorkers = [] }: Overview): Verdict {
  const critical = [primary === undefined ? 'no master decides' : [], workers === 0 ? 'no worker is there' : []].flat();
  const stuck = reasons.filter(({ code }) => STUCK.has(code));
  const warnings = [
    ...lostWorkers.map(({ workerId, tasks }) => `worker ${workerId} is lost and had ${count(tasks, 'task')}`),
    ...stuck.map(({ message, tasks }) => `${count(tasks, 'task')} cannot start: ${message}`),
  ];
  const problems = [...critical, ...warnings];
  if (critical.length > 0) return { status: 'critical', problems };
  return { status: problems.length === 0 ? 'ok' : 'warning', problems };
}

/** The line that monitors show, with figures behind a bar that they draw (Monitoring Plugins guidelines). */
export function monitorLine({ status, problems }: Verdict, overview: Overview | undefined): string {
  const [first = 'all is well', ...more] = problems;
  const text = `REEVE ${status.toUpperCase()} - ${first}${more.length === 0 ? '' : ` (and ${more.length} more)`}`;
  const line = text.replaceAll('|', '/').replaceAll(/\s+/g, ' ');
  if (overview === undefined) return line;
  const { masters, workers, slots, tasks } = overview;
  const figures = Object.entries({ waiting: tasks.waiting, running: tasks.running, masters, workers, slots });
  return `${line} | ${figures.map(([name, value]) => `${name}=${value}`).join(' ')}`;
}
