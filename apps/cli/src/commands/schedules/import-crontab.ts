import { hostname } from 'node:os';
import { basename } from 'node:path';
import { userName } from '@reeve/base/platform';
import { CliError, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { inputName, isStandardInput } from '@reeve/command/input/contents';
import { readText } from '@reeve/command/input/text-input';
import { count } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { type Column, renderTable } from '@reeve/command/output/table';
import {
  type Crontab,
  type CrontabForm,
  type CrontabRemark,
  type CrontabSchedule,
  readCrontab,
  timeZone,
  zoneName,
} from '@reeve/schedules';
import type { ApplyReport, ScheduleRequest } from '@reeve/sdk';
import { type RawTaskOptions, toSubmitOptions } from '../submit/task-options.ts';
import { applyAll, printNotes, type RawApply, resultColumns, toApplyOptions } from './apply-schedules.ts';
import { type RawPolicy, toPolicy } from './put-schedule.ts';

/** The parsed flags of `reeve schedules import crontab`. */
export interface RawImportCrontab extends RawTaskOptions, RawPolicy, RawApply {
  readonly zone?: string;
  readonly form?: CrontabForm;
  readonly prefix?: string;
  readonly cwd?: string;
}

/** The schedule that a line became, or why the line was skipped. */
interface Row extends Partial<ApplyReport> {
  readonly line?: number;
  readonly schedule?: CrontabSchedule;
  readonly remark?: CrontabRemark;
}

export async function importCrontab(context: Context, file: string, raw: RawImportCrontab): Promise<void> {
  const { output } = context;
  const zone = zoneName(raw.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone);
  const crontab = await readFrom(file, { ...raw, zone });
  const requests = Object.fromEntries(
    crontab.schedules.map((schedule) => [schedule.name, buildRequest(schedule, raw)]),
  );
  const from = isStandardInput(file) ? userName() : basename(file);
  const source = raw.source ?? `${from}@${hostname()}`;
  const reports = await applyAll(context, requests, { ...toApplyOptions(raw), source, conflicts: 'refuse' });
  const rows = buildRows(crontab, reports);
  if (output.format === 'json') for (const row of rows) await output.json(toJson(row));
  else if (rows.length > 0) await output.line(renderTable(buildColumns(output, zone, Date.now()), rows, output));
  else output.note('The crontab contains no entries.');
  output.note(
    `Times are in ${zone}${raw.zone === undefined ? ', the time zone of this machine. Use --zone to change it' : ''}.`,
  );
  printNotes(context, reports, raw);
  printCwdNote(output, crontab, raw);
  if (raw.dryRun !== true && reports.some(({ result }) => result === 'created')) {
    output.note('Remove these entries from the crontab, or cron will run them too.');
  }
}

async function readFrom(file: string, raw: RawImportCrontab & { readonly zone: string }): Promise<Crontab> {
  const isOfSystem = /^\/etc\/(crontab$|cron\.d\/)/.test(file);
  try {
    timeZone(raw.zone);
  } catch (cause) {
    throw usageError(`Invalid time zone ${(cause as Error).message}`, 'Example: --zone Europe/Berlin.');
  }
  const form = raw.form ?? (isOfSystem ? 'system' : undefined);
  const crontab = readCrontab(await readText(file), { timeZone: raw.zone, form, prefix: raw.prefix });
  if (crontab.wrong.length === 0) return crontab;
  const lines = crontab.wrong.map(
    ({ line, text, reason }) => `${inputName(file)}: line ${line}${text && ` (${text})`}: ${reason}`,
  );
  const advice = 'Nothing was imported. Fix these lines in a copy of the file, and import the copy.';
  throw new CliError({ code: 'input_invalid', advice }, lines.join('\n'));
}

function buildRequest({ cron, timeZone, spreadMs, task }: CrontabSchedule, raw: RawImportCrontab): ScheduleRequest {
  const cwd = raw.cwd ?? task.cwd;
  return {
    cron,
    timeZone,
    ...(spreadMs > 0 && { spreadMs }),
    ...toPolicy(raw),
    task: { ...toSubmitOptions(raw), ...task, ...(cwd !== undefined && { cwd }) },
  };
}

/** Lists the entries in line order, followed by the schedules of earlier imports. */
function buildRows({ schedules, leftOut }: Crontab, reports: readonly ApplyReport[]): readonly Row[] {
  const byName = new Map(schedules.map((schedule) => [schedule.name, schedule]));
  const rows = reports.map((report): Row => {
    const schedule = byName.get(report.name);
    return schedule === undefined ? report : { ...report, line: schedule.line, schedule };
  });
  const remarks = leftOut.map((remark): Row => ({ line: remark.line, remark }));
  const place = ({ line = Number.POSITIVE_INFINITY }: Row) => line;
  return [...rows, ...remarks].toSorted((a, b) => place(a) - place(b));
}

function toJson({ line, schedule, remark, ...report }: Row): object {
  if (remark !== undefined) return { ...remark, result: 'left_out' };
  return { line, ...report, ...(schedule && { cron: schedule.cron, timeZone: schedule.timeZone }) };
}

function buildColumns(output: Output, zone: string, now: number): readonly Column<Row>[] {
  return [
    { head: 'LINE', text: ({ line }) => String(line ?? ''), align: 'right' },
    { head: 'SCHEDULE', text: ({ name, remark }) => name ?? remark?.text ?? '' },
    ...resultColumns<Row>(output, now),
    { head: 'WHEN', text: ({ schedule }) => (schedule === undefined ? '' : formatWhen(schedule, zone)) },
    { head: 'COMMAND', text: ({ schedule, remark }) => (schedule ? formatCommand(schedule) : (remark?.reason ?? '')) },
  ];
}

function formatWhen({ cron, timeZone }: CrontabSchedule, zone: string): string {
  return timeZone === zone ? cron : `${cron}  ${timeZone}`;
}

function formatCommand({ command, user }: CrontabSchedule): string {
  return user === undefined ? command : `${command}  (cron ran it as ${user})`;
}

function printCwdNote(output: Output, { schedules }: Crontab, { cwd }: RawImportCrontab): void {
  const atHome = schedules.filter(({ task, command }) => task.cwd === undefined && /^\.\.?\//.test(command));
  if (atHome.length > 0 && cwd === undefined) {
    output.note(
      `Cron ran ${count(atHome.length, 'command')} with a relative path in the user's home directory. Set it with --cwd.`,
    );
  }
}
