import { basename } from 'node:path';
import type { ApplyOptions, ApplyReport, ScheduleRequest } from '@reeve/sdk';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { isStandardInput, nameOfInput } from '../../input/contents.ts';
import { formatDuration } from '../../input/duration.ts';
import { readSchedules } from '../../input/schedule-file.ts';
import { readText } from '../../input/text-input.ts';
import { count } from '../../output/format.ts';
import type { Output } from '../../output/output.ts';
import { type Column, renderTable } from '../../output/table.ts';

/** The options of `reeve schedules apply`, as commander gives them. */
export interface RawApply {
  readonly prune?: true;
  readonly dryRun?: true;
  readonly source?: string;
}

/** `reeve schedules apply`. */
export async function applySchedules(context: Context, file: string, raw: RawApply): Promise<ExitCode> {
  const { output } = context;
  const requests = await readSchedules(await readText(file), nameOfInput(file));
  const source = raw.source ?? (isStandardInput(file) ? undefined : basename(file));
  const reports = await applyAll(context, requests, { ...applyOptionsOf(raw), source });
  if (output.format === 'json') for (const report of reports) await output.json(report);
  else if (reports.length > 0) await output.line(renderTable(columnsOf(output, Date.now()), reports, output));
  else output.note('There is no schedule in it.');
  remarkOn(context, reports, raw);
  return EXIT_CODES.ok;
}

/** What the options mean to the SDK. */
export function applyOptionsOf({ prune, dryRun }: RawApply): ApplyOptions {
  return { ...(prune === true && { prune: 'others' }), ...(dryRun === true && { mode: 'dry' }) };
}

/** Puts schedules, all or none. */
export function applyAll(
  context: Context,
  requests: Readonly<Record<string, ScheduleRequest>>,
  options: ApplyOptions,
): Promise<readonly ApplyReport[]> {
  return withReeve(context, ({ schedules }) => schedules.apply(requests, { ...options, signal: context.signal }));
}

/** Says what is to be known beside the results. */
export function remarkOn({ output }: Context, reports: readonly ApplyReport[], { dryRun }: RawApply): void {
  const left = reports.filter(({ result }) => result === 'left').length;
  if (left > 0) output.note(`${count(left, 'schedule')} left that came from there before: --prune deletes them`);
  if (dryRun === true) output.note('This was a dry run: nothing has changed.');
}

function columnsOf(output: Output, now: number): readonly Column<ApplyReport>[] {
  return [{ head: 'SCHEDULE', text: ({ name }) => name }, ...resultColumns<ApplyReport>(output, now)];
}

/** What came of a schedule, and when it is due next. */
export function resultColumns<Row extends Partial<ApplyReport>>(
  { colors }: Output,
  now: number,
): readonly Column<Row>[] {
  const paints = {
    created: colors.green,
    changed: colors.yellow,
    deleted: colors.red,
    left: colors.yellow,
    unchanged: colors.dim,
  };
  return [
    {
      head: 'RESULT',
      text: ({ result }) => result ?? 'left out',
      paint: ({ result }) => (result === undefined ? colors.yellow : paints[result]),
    },
    {
      head: 'NEXT',
      text: ({ next: [at] = [] }) => (at === undefined ? '-' : `in ${formatDuration(Math.max(0, at - now))}`),
    },
  ];
}
