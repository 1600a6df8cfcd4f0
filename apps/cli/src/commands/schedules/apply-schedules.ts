import { basename } from 'node:path';
import { formatDuration } from '@reeve/base';
import { type Context, withClient, withReeve } from '@reeve/command/context';
import { inputName, isStandardInput } from '@reeve/command/input/contents';
import { readText } from '@reeve/command/input/text-input';
import { count } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import type { ApplyOptions, ApplyReport, ScheduleRequest } from '@reeve/sdk';
import { readPerson } from '../../input/read-person.ts';
import { readSchedules } from '../../input/schedule-file.ts';

/** The parsed flags of `reeve schedules apply`. */
export interface RawApply {
  readonly prune?: true;
  readonly dryRun?: true;
  readonly source?: string;
}

export async function applySchedules(context: Context, file: string, raw: RawApply): Promise<void> {
  const { output } = context;
  const requests = await readSchedules(await readText(file), inputName(file), output.warn);
  const source = raw.source ?? (isStandardInput(file) ? undefined : basename(file));
  const reports = await applyAll(context, requests, { ...toApplyOptions(raw), source });
  await showTable(output, buildColumns(output, Date.now()), reports);
  if (reports.length === 0) output.note('The file contains no schedules.');
  printNotes(context, reports, raw);
}

export function toApplyOptions({ prune, dryRun }: RawApply): ApplyOptions {
  return { ...(prune === true && { prune: 'others' }), ...(dryRun === true && { mode: 'dry' }) };
}

/** Validates all schedules before it writes any. */
export async function applyAll(
  context: Context,
  requests: Readonly<Record<string, ScheduleRequest>>,
  options: ApplyOptions,
): Promise<readonly ApplyReport[]> {
  const by = await withClient(context, readPerson);
  return withReeve(context, ({ schedules }) => schedules.apply(requests, { ...options, by, signal: context.signal }));
}

/** Prints the notes that follow the result table. */
export function printNotes({ output }: Context, reports: readonly ApplyReport[], { dryRun }: RawApply): void {
  const left = reports.filter(({ result }) => result === 'left').length;
  if (left > 0)
    output.note(`Kept ${count(left, 'schedule')} that this source used to contain. Add --prune to delete them.`);
  if (dryRun === true) output.note('Dry run: nothing was changed.');
}

function buildColumns(output: Output, now: number): readonly Column<ApplyReport>[] {
  return [{ head: 'SCHEDULE', text: ({ name }) => name }, ...resultColumns<ApplyReport>(output, now)];
}

/** The columns for the result and the next run. */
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
      text: ({ result }) => result ?? 'skipped',
      paint: ({ result }) => (result === undefined ? colors.yellow : paints[result]),
    },
    {
      head: 'NEXT',
      text: ({ next: [at] = [] }) => (at === undefined ? '-' : `in ${formatDuration(Math.max(0, at - now))}`),
    },
  ];
}
