import { hostname } from 'node:os';
import { basename } from 'node:path';
import type { Crontab, CrontabForm, CrontabRemark, CrontabSchedule } from '@reeve/schedules';
import type { ApplyReport, ScheduleRequest } from '@reeve/sdk';
import { CliError, usageError } from '../../cli-error.ts';
import type { Context } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { isStandardInput, nameOfInput } from '../../input/contents.ts';
import { userName } from '../../input/local-identity.ts';
import { readText } from '../../input/text-input.ts';
import { count } from '../../output/format.ts';
import type { Output } from '../../output/output.ts';
import { type Column, renderTable } from '../../output/table.ts';
import { type RawTaskOptions, submitOptionsOf } from '../tasks/task-options.ts';
import { applyAll, applyOptionsOf, type RawApply, remarkOn, resultColumns } from './apply-schedules.ts';
import { policyOf, type RawPolicy } from './put-schedule.ts';

/** The options of `reeve schedules import crontab`, as commander gives them. */
export interface RawImportCrontab extends RawTaskOptions, RawPolicy, RawApply {
  readonly zone?: string;
  readonly form?: CrontabForm;
  readonly prefix?: string;
  readonly cwd?: string;
}

/** What a line has become, or why it was left out. */
interface Row extends Partial<ApplyReport> {
  readonly line?: number;
  readonly schedule?: CrontabSchedule;
  readonly remark?: CrontabRemark;
}

/** `reeve schedules import crontab`. */
export async function importCrontab(context: Context, file: string, raw: RawImportCrontab): Promise<ExitCode> {
  const { output } = context;
  const { zoneName } = await import('@reeve/schedules');
  const zone = zoneName(raw.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone);
  const crontab = await readFrom(file, { ...raw, zone });
  const requests = Object.fromEntries(crontab.schedules.map((schedule) => [schedule.name, requestOf(schedule, raw)]));
  const from = isStandardInput(file) ? userName() : basename(file);
  const source = raw.source ?? `${from}@${hostname()}`;
  const reports = await applyAll(context, requests, { ...applyOptionsOf(raw), source, conflicts: 'refuse' });
  const rows = rowsOf(crontab, reports);
  if (output.format === 'json') for (const row of rows) await output.json(jsonOf(row));
  else if (rows.length > 0) await output.line(renderTable(columnsOf(output, zone, Date.now()), rows, output));
  else output.note('There is no line in it that runs something.');
  output.note(
    `Times are those of ${zone}${raw.zone === undefined ? ', the zone of this machine: --zone says another' : ''}.`,
  );
  remarkOn(context, reports, raw);
  remarkOnCommands(output, crontab, raw);
  if (raw.dryRun !== true && reports.some(({ result }) => result === 'created')) {
    output.note('Cron still runs these lines as well, until you take them out of the crontab there.');
  }
  return EXIT_CODES.ok;
}

async function readFrom(file: string, raw: RawImportCrontab & { readonly zone: string }): Promise<Crontab> {
  const { readCrontab, timeZone } = await import('@reeve/schedules');
  const isOfSystem = /^\/etc\/(crontab$|cron\.d\/)/.test(file);
  try {
    timeZone(raw.zone);
  } catch (cause) {
    throw usageError(
      `the zone is ${(cause as Error).message}`,
      'Say whose clocks the times mean: --zone Europe/Berlin.',
    );
  }
  const form = raw.form ?? (isOfSystem ? 'system' : undefined);
  const crontab = readCrontab(await readText(file), { timeZone: raw.zone, form, prefix: raw.prefix });
  if (crontab.wrong.length === 0) return crontab;
  const lines = crontab.wrong.map(
    ({ line, text, reason }) => `${nameOfInput(file)}: line ${line}${text && ` (${text})`}: ${reason}`,
  );
  const advice = 'Nothing was imported. Mend these lines in a copy, and import that.';
  throw new CliError({ code: 'input_invalid', exitCode: EXIT_CODES.usage, advice }, lines.join('\n'));
}

function requestOf({ cron, timeZone, spreadMs, task }: CrontabSchedule, raw: RawImportCrontab): ScheduleRequest {
  const cwd = raw.cwd ?? task.cwd;
  return {
    cron,
    timeZone,
    ...(spreadMs > 0 && { spreadMs }),
    ...policyOf(raw),
    task: { ...submitOptionsOf(raw), ...task, ...(cwd !== undefined && { cwd }) },
  };
}

/** All lines that came to something in their order, then what other lines had come to before. */
function rowsOf({ schedules, leftOut }: Crontab, reports: readonly ApplyReport[]): readonly Row[] {
  const byName = new Map(schedules.map((schedule) => [schedule.name, schedule]));
  const rows = reports.map((report): Row => {
    const schedule = byName.get(report.name);
    return schedule === undefined ? report : { ...report, line: schedule.line, schedule };
  });
  const remarks = leftOut.map((remark): Row => ({ line: remark.line, remark }));
  const place = ({ line = Number.POSITIVE_INFINITY }: Row) => line;
  return [...rows, ...remarks].toSorted((a, b) => place(a) - place(b));
}

function jsonOf({ line, schedule, remark, ...report }: Row): object {
  if (remark !== undefined) return { ...remark, result: 'left_out' };
  return { line, ...report, ...(schedule && { cron: schedule.cron, timeZone: schedule.timeZone }) };
}

function columnsOf(output: Output, zone: string, now: number): readonly Column<Row>[] {
  return [
    { head: 'LINE', text: ({ line }) => String(line ?? ''), align: 'right' },
    { head: 'SCHEDULE', text: ({ name, remark }) => name ?? remark?.text ?? '' },
    ...resultColumns<Row>(output, now),
    { head: 'WHEN', text: ({ schedule }) => (schedule === undefined ? '' : whenOf(schedule, zone)) },
    { head: 'WHAT', text: ({ schedule, remark }) => (schedule ? commandOf(schedule) : (remark?.reason ?? '')) },
  ];
}

function whenOf({ cron, timeZone }: CrontabSchedule, zone: string): string {
  return timeZone === zone ? cron : `${cron}  ${timeZone}`;
}

function commandOf({ command, user }: CrontabSchedule): string {
  return user === undefined ? command : `${command}  (cron ran it as ${user})`;
}

function remarkOnCommands(output: Output, { schedules }: Crontab, { cwd }: RawImportCrontab): void {
  const atHome = schedules.filter(({ task, command }) => task.cwd === undefined && /^\.\.?\//.test(command));
  if (atHome.length > 0 && cwd === undefined) {
    output.note(`${count(atHome.length, 'command')} began in the home folder of a user: say which one with --cwd.`);
  }
}
