import type { Finished } from './load.ts';
import { longestGapMs, timesCutShort } from './verdict.ts';

/** An action on the cluster, and its time range. */
export interface Step {
  readonly what: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** Masters that exited during the step. A released master may exit when its coordinator stops. */
  readonly mastersGone: readonly string[];
}

/** The result of an upgrade and a rollback. */
export interface UpgradeReport {
  readonly steps: readonly Step[];
  readonly tasks: readonly Finished[];
  /** Incarnations of the workers that were stopped before their attempts finished. */
  readonly cutShort: ReadonlySet<string>;
  /** One message per failure. */
  readonly faults: readonly string[];
}

/** A step and its effect on the tasks. */
interface MeasuredStep extends Step {
  readonly finished: number;
  readonly gapMs: number;
}

/** Formats the report. The gaps are for the reader: they depend on the machine, so they fail no test. */
export function formatReport({ steps, tasks, cutShort, faults }: UpgradeReport): string {
  const again = tasks.reduce((sum, task) => sum + timesCutShort(task, cutShort), 0);
  const ends = `${tasks.length} tasks; ${again} attempts begun again after a drain`;
  const outcome = faults.length === 0 ? 'nothing went wrong' : `${faults.length} faults:`;
  return [tableOf(measureSteps(tasks, steps)), '', ends, outcome, ...faults].join('\n');
}

function measureSteps(tasks: readonly Finished[], steps: readonly Step[]): readonly MeasuredStep[] {
  const prompt = tasks.filter(({ ends }) => ends === 'soon');
  const timesMs = prompt.map(({ finishedMs }) => finishedMs).sort((a, b) => a - b);
  return steps.map((step) => {
    const finished = tasks.filter(({ finishedMs }) => finishedMs >= step.fromMs && finishedMs < step.toMs).length;
    return { ...step, finished, gapMs: longestGapMs(timesMs, step) };
  });
}

function tableOf(steps: readonly MeasuredStep[]): string {
  const rows = steps.map(({ what, fromMs, toMs, finished, gapMs, mastersGone }) => {
    const gone = mastersGone.map((name) => `; ${name} ended`).join('');
    return [`${what}${gone}`, seconds(toMs - fromMs), `${finished}`, seconds(gapMs)];
  });
  return aligned([['STEP', 'TOOK', 'FINISHED', 'LONGEST GAP'], ...rows]);
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}

/** Formats rows as aligned columns, the first one left-aligned. */
function aligned(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const cell = (text: string, column: number) =>
    column === 0 ? text.padEnd(widths[column] ?? 0) : text.padStart(widths[column] ?? 0);
  return rows.map((row) => row.map(cell).join('  ')).join('\n');
}
