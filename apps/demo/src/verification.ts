import { readFile } from 'node:fs/promises';
import type { TaskId } from '@reeve/sdk';
import * as z from 'zod';
import { measureFile, type TextMeasure } from './measure.ts';
import type { ScenarioResult } from './scenario.ts';

/** Compares task results with a direct computation, and counts attempts from the ledger. */
export interface Verification {
  readonly asked: number;
  readonly done: number;
  /** Tasks that did not succeed. */
  readonly lost: number;
  readonly finishedTwice: number;
  /** Tasks whose result differs from the direct computation. */
  readonly wrong: number;
  /** Total lines and words, from the tasks and from the direct computation. */
  readonly totals: { readonly tasks: Totals; readonly direct: Totals };
  /** Started attempts, according to the ledger. */
  readonly attempts: number;
  /** Attempts after the first of each task. */
  readonly repeated: number;
  /** Tasks whose attempts did not start in fencing-token order. */
  readonly fencesBroken: number;
}

interface Totals {
  readonly lines: number;
  readonly words: number;
}

const measureSchema = z.object({ lines: z.number(), words: z.number(), sha256: z.string() });
const entrySchema = z.object({ what: z.enum(['started', 'ending']), taskId: z.string(), fence: z.number() });
type Entry = z.infer<typeof entrySchema>;

export async function verify(
  { taskIds, statuses, finishedTwice }: ScenarioResult,
  { files, ledger }: { readonly files: readonly string[]; readonly ledger: string },
): Promise<Verification> {
  const direct = await Promise.all(files.map(measureFile));
  const measured = statuses.map(({ result }) => measureSchema.safeParse(result).data);
  const started = (await readLedger(ledger)).filter(({ what }) => what === 'started');
  const done = statuses.filter(({ outcome }) => outcome === 'succeeded').length;
  return {
    asked: files.length,
    done,
    lost: files.length - done,
    finishedTwice,
    wrong: direct.filter((measure, at) => !isSame(measure, measured[at])).length,
    totals: { tasks: sumMeasures(measured), direct: sumMeasures(direct) },
    attempts: started.length,
    repeated: started.length - new Set(started.map(({ taskId }) => taskId)).size,
    fencesBroken: taskIds.filter((taskId) => !hasIncreasingFences(started, taskId)).length,
  };
}

/** Whether all guarantees held. */
export function isVerified(evidence: Verification): boolean {
  const { asked, done, lost, finishedTwice, wrong, fencesBroken } = evidence;
  return asked > 0 && done === asked && lost + finishedTwice + wrong + fencesBroken === 0;
}

async function readLedger(ledger: string): Promise<readonly Entry[]> {
  const lines = (await readFile(ledger, 'utf8')).split('\n').filter((line) => line !== '');
  return lines.map((line) => entrySchema.parse(JSON.parse(line)));
}

function hasIncreasingFences(started: readonly Entry[], taskId: TaskId): boolean {
  const fences = started.filter((entry) => entry.taskId === taskId).map(({ fence }) => fence);
  return fences.every((fence, at) => at === 0 || fence > (fences[at - 1] as number));
}

function isSame(a: TextMeasure, b: TextMeasure | undefined): boolean {
  return a.lines === b?.lines && a.words === b.words && a.sha256 === b.sha256;
}

function sumMeasures(measures: readonly (TextMeasure | undefined)[]): Totals {
  const sum = (of: (measure: TextMeasure) => number) =>
    measures.reduce((total, measure) => total + (measure === undefined ? 0 : of(measure)), 0);
  return { lines: sum(({ lines }) => lines), words: sum(({ words }) => words) };
}
