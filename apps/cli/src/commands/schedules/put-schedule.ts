import type { ScheduledTaskRequest, ScheduleRequest } from '@reeve/sdk';
import { usageError } from '../../cli-error.ts';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { defined } from '../../input/defined.ts';
import { readPayload } from '../../input/json-input.ts';
import { readWorkflow, taskOfWorkflow } from '../../input/workflow-file.ts';
import { describeRule } from '../../output/rule.ts';
import { renderTicks } from '../../output/ticks.ts';
import { requestOf } from '../tasks/submit-command.ts';
import { type RawTaskOptions, submitOptionsOf } from '../tasks/task-options.ts';
import type { RawWork } from '../tasks/work-options.ts';

/** What becomes of times at which something is in the way, as commander gives it. */
export interface RawPolicy {
  readonly overlap?: NonNullable<ScheduleRequest['overlap']>;
  readonly missed?: NonNullable<ScheduleRequest['missed']>;
  readonly late?: number;
  readonly pauseAfterFailures?: number;
}

/** The options of `reeve schedules put`, as commander gives them. */
export interface RawPutSchedule extends RawTaskOptions, RawWork, RawPolicy {
  readonly cron?: readonly string[];
  readonly every?: number;
  readonly phase?: number;
  readonly zone?: string;
  readonly spread?: number;
  readonly from?: string;
  readonly until?: string;
  readonly except?: readonly string[];
  readonly times?: number;
  readonly workflow?: string;
  readonly input?: string;
}

/** What the command line asks for: options, the words behind the name, and those after "--" where there are some. */
export interface ScheduleLine {
  readonly name: string;
  readonly raw: RawPutSchedule;
  readonly words: readonly string[];
  readonly command: readonly string[] | undefined;
}

/** `reeve schedules put`. */
export async function putSchedule(context: Context, line: ScheduleLine): Promise<ExitCode> {
  const { output, signal } = context;
  const request = await scheduleRequestOf(line);
  const report = await withReeve(context, (reeve) => reeve.schedules.put(line.name, request, { signal }));
  const { timeZone: offsetsIn } = await import('@reeve/schedules');
  await output.show(report, () => {
    const { result, name, next, timeZone, reason } = report;
    const head = `${name} ${result}: ${describeRule(report)}`;
    if (next.length === 0) return `${head}\n${reason?.message ?? ''}`;
    return `${head}\n${renderTicks(next, report, { offsetAt: offsetsIn(timeZone), output, now: Date.now() })}`;
  });
  for (const warning of report.warnings ?? []) output.note(`${output.colors.yellow('Mind')} that ${warning}.`);
  if (report.paused !== undefined) output.note(`It stays paused until "reeve schedules resume ${report.name}".`);
  const here = Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (line.raw.cron !== undefined && line.raw.zone === undefined && here.includes('/') && here !== 'Etc/UTC') {
    output.note(output.colors.dim(`These are times of UTC. For those of this machine, add --zone ${here}.`));
  }
  return EXIT_CODES.ok;
}

/** The schedule that a command line asks for. Throws `usage` when it says neither when nor what. */
export async function scheduleRequestOf({ raw, words, command }: ScheduleLine): Promise<ScheduleRequest> {
  const { cron, every, phase, zone, spread, from, until, except, times } = raw;
  if (cron === undefined && every === undefined) {
    throw usageError('it does not say when', "Add --cron '30 2 * * *' or --every 10m.");
  }
  if (cron !== undefined && every !== undefined) throw usageError('--cron and --every are two ways to say when');
  const [first = ''] = cron ?? [];
  if (words.length > 1 && /^[\d*,/-]+$/.test(first)) {
    throw usageError('the cron expression is torn apart by the shell', "Put it in quotes: --cron '30 2 * * *'.");
  }
  const task = await taskOf({ raw, words, command });
  return {
    ...defined({ cron, everyMs: every, phaseMs: phase, timeZone: zone, spreadMs: spread, from, until, except, times }),
    ...policyOf(raw),
    task,
  };
}

async function taskOf({ raw, words, command }: Omit<ScheduleLine, 'name'>): Promise<ScheduledTaskRequest> {
  const isOther = words.length > 0 || command !== undefined || raw.shell !== undefined;
  if (raw.workflow !== undefined) {
    if (isOther) throw usageError('--workflow takes the place of a handler or command');
    const input = raw.input === undefined ? undefined : await readPayload(raw.input, process.stdin, '--input');
    return { ...submitOptionsOf(raw), ...taskOfWorkflow(await readWorkflow(raw.workflow), input) };
  }
  if (raw.input !== undefined) throw usageError('--input is for --workflow', 'Handlers have --payload.');
  if (!isOther) {
    throw usageError('it does not say what to run', 'Name a handler behind the name, or a command after "--".');
  }
  return requestOf({ raw, words, command }, process.stdin);
}

/** What the options mean to the SDK. */
export function policyOf({ overlap, missed, late, pauseAfterFailures }: RawPolicy) {
  return defined({ overlap, missed, lateMs: late, pauseAfterFailures });
}
