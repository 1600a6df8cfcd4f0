import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient, withReeve } from '@reeve/command/context';
import { readPayload } from '@reeve/command/input/json-input';
import type { Output } from '@reeve/command/output/output';
import { timeZone as offsetsIn } from '@reeve/schedules';
import type { ScheduledTaskRequest, ScheduleRequest } from '@reeve/sdk';
import { defined } from '../../input/defined.ts';
import { readPerson } from '../../input/read-person.ts';
import { readWorkflow, toWorkflowTask } from '../../input/workflow-file.ts';
import { describeRule } from '../../output/rule.ts';
import { renderTicks } from '../../output/ticks.ts';
import { buildRequest } from '../submit/submit-command.ts';
import { type RawTaskOptions, toSubmitOptions } from '../submit/task-options.ts';
import type { RawWork } from '../submit/work-options.ts';

/** The options for overlapping, missed and failing runs. */
export interface RawPolicy {
  readonly overlap?: NonNullable<ScheduleRequest['overlap']>;
  readonly missed?: NonNullable<ScheduleRequest['missed']>;
  readonly late?: number;
  readonly pauseAfterFailures?: number;
}

/** The parsed flags of `reeve schedules put`. */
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

/** The parsed command line. `words` follow the name, and `command` follows "--". */
export interface ScheduleLine {
  readonly name: string;
  readonly raw: RawPutSchedule;
  readonly words: readonly string[];
  readonly command: readonly string[] | undefined;
}

export async function putSchedule(context: Context, line: ScheduleLine): Promise<void> {
  const { output, signal } = context;
  const request = await buildScheduleRequest(line, output.warn);
  const by = await withClient(context, readPerson);
  const report = await withReeve(context, (reeve) => reeve.schedules.put(line.name, request, { signal, by }));
  await output.show(report, () => {
    const { result, name, next, timeZone, reason } = report;
    const head = `${name} ${result}: ${describeRule(report)}`;
    if (next.length === 0) return `${head}\n${reason?.message ?? ''}`;
    return `${head}\n${renderTicks(next, report, { offsetAt: offsetsIn(timeZone), output, now: Date.now() })}`;
  });
  for (const warning of report.warnings ?? []) output.note(`${output.colors.yellow('Warning')}: ${warning}.`);
  if (report.paused !== undefined)
    output.note(`The schedule is still paused. Resume it with "reeve schedules resume ${report.name}".`);
  const here = Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (line.raw.cron !== undefined && line.raw.zone === undefined && here.includes('/') && here !== 'Etc/UTC') {
    output.note(output.colors.dim(`Times are in UTC. To use this machine's time zone, add --zone ${here}.`));
  }
}

/** Builds a schedule from the command line. @throws CliError `usage` */
async function buildScheduleRequest(
  { raw, words, command }: ScheduleLine,
  warn: Output['warn'],
): Promise<ScheduleRequest> {
  const { cron, every, phase, zone, spread, from, until, except, times } = raw;
  if (cron === undefined && every === undefined) {
    throw usageError('A schedule requires --cron or --every.', "Example: --cron '30 2 * * *' or --every 10m.");
  }
  if (cron !== undefined && every !== undefined) throw usageError('Use either --cron or --every, not both.');
  const [first = ''] = cron ?? [];
  if (words.length > 1 && /^[\d*,/-]+$/.test(first)) {
    throw usageError(
      'The shell split the cron expression into several arguments.',
      "Put it in quotes: --cron '30 2 * * *'.",
    );
  }
  const task = await buildTask({ raw, words, command }, warn);
  return {
    ...defined({ cron, everyMs: every, phaseMs: phase, timeZone: zone, spreadMs: spread, from, until, except, times }),
    ...toPolicy(raw),
    task,
  };
}

async function buildTask(
  { raw, words, command }: Omit<ScheduleLine, 'name'>,
  warn: Output['warn'],
): Promise<ScheduledTaskRequest> {
  const isOther = words.length > 0 || command !== undefined || raw.shell !== undefined;
  if (raw.workflow !== undefined) {
    if (isOther) throw usageError('--workflow cannot be combined with a handler or a command.');
    const input = raw.input === undefined ? undefined : await readPayload(raw.input, process.stdin, '--input');
    return { ...toSubmitOptions(raw), ...toWorkflowTask(await readWorkflow(raw.workflow, { warn }), input) };
  }
  if (raw.input !== undefined) throw usageError('--input requires --workflow.', 'For a handler, use --payload.');
  if (!isOther) {
    throw usageError(
      'A schedule requires a task.',
      'Add a handler after the name, a command after "--", or --workflow.',
    );
  }
  return buildRequest({ raw, words, command }, process.stdin);
}

export function toPolicy({ overlap, missed, late, pauseAfterFailures }: RawPolicy) {
  return defined({ overlap, missed, lateMs: late, pauseAfterFailures });
}
