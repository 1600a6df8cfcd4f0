import { isRecord } from '@reeve/base';
import { type Call, hasResult, isFailure } from '@reeve/run-log';
import { toWaitMs } from './steps/step-settings.ts';
import { readKeyStep } from './steps/step-task.ts';
import { splitPayload } from './task-template.ts';
import {
  type AnyStep,
  hasBranching,
  type SignalStep,
  type SleepStep,
  type StepName,
  type Workflow,
} from './workflow.ts';

/** What a corrected definition changes. */
export interface Correction {
  /** The definition to store. */
  readonly workflow: Workflow;
  /** The steps that are new or differ, except undo steps, whose earlier tasks are the record of what has been undone. */
  readonly changed: readonly StepName[];
  /** Those of them whose task is the same. */
  readonly rewired: readonly StepName[];
  /** The steps that are missing, or have become undo steps. */
  readonly dropped: readonly StepName[];
}

/** Compares two definitions by their meaning. An unchanged step keeps its stored task, because only an equal payload resumes. */
export function applyCorrection(before: Workflow, after: Workflow): Correction {
  // Version 3 treats the steps after a skipped step differently, so every step counts as changed if the format changes.
  const isSameFormat = hasBranching(before) === hasBranching(after);
  const [changed, rewired]: [StepName[], StepName[]] = [[], []];
  const steps = Object.entries(after.steps).map(([name, step]) => {
    const old = isSameFormat && Object.hasOwn(before.steps, name) ? before.steps[name] : undefined;
    if (old !== undefined && toText(old) === toText(step)) return [name, old.task ? { ...step, task: old.task } : step];
    if (step.undoes !== undefined) return [name, step];
    changed.push(name);
    if (old?.task === undefined || toWorkText(old) !== toWorkText(step)) return [name, step];
    rewired.push(name);
    return [name, { ...step, task: old.task }];
  });
  const isStep = ({ steps }: Workflow, name: StepName) =>
    Object.hasOwn(steps, name) && steps[name]?.undoes === undefined;
  const dropped = Object.keys(before.steps).filter((name) => isStep(before, name) && !isStep(after, name));
  return { workflow: { ...after, steps: Object.fromEntries(steps) }, changed, rewired, dropped };
}

interface CorrectedCalls {
  /** The calls that start over. */
  readonly restarted: readonly Call[];
  /** The work in place of changed and dropped steps. The retry is refused unless a flag repeats it. */
  readonly held: readonly Call[];
}

/**
 * Says what a correction means for the recorded calls. `keep` retains the results of a changed step, but not those of a
 * dropped one: it may have been renamed, and would then run again under its new name.
 */
export function correctCalls(
  calls: readonly Call[],
  correction: Correction,
  { keep }: { readonly keep: boolean },
): CorrectedCalls {
  const [restarted, held]: [Call[], Call[]] = [[], []];
  for (const [step, own] of Map.groupBy(calls, ({ name }) => readKeyStep(name))) {
    const isDropped = correction.dropped.includes(step);
    if (!isDropped && !correction.changed.includes(step)) continue;
    const resumes = own.some((call) => call.kind === 'child' && isFailure(call) && call.settled !== true);
    if (resumes && correction.rewired.includes(step)) continue;
    if (!own.some(hasResult)) restarted.push(...own);
    else if (isDropped || !keep) held.push(...own.filter(hasResult));
  }
  return { restarted, held };
}

function toWorkText({ task, each, envFrom }: AnyStep): string {
  return toText({ task, each, envFrom } as AnyStep);
}

/** Serializes a step for comparison. Omits the settings that do not change what a task does. */
function toText(step: AnyStep): string {
  const sortKeys = (_: string, value: unknown) =>
    isRecord(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
  const omitted = { parallel: undefined, failuresMax: undefined, repeatable: undefined };
  return JSON.stringify({ ...toCanonical(step), ...omitted }, sortKeys);
}

/** Gives all spellings of a step one form. */
function toCanonical(step: AnyStep): object {
  const { after, afterAny, run = 'succeeded', allowFailure = false, task } = step;
  const [{ sleep }, { signal, timeout }] = [step as SleepStep, step as SignalStep];
  const toSet = (names: string | readonly string[] = []) => [...new Set([names].flat())].sort();
  return {
    ...{ ...step, run, allowFailure, after: toSet(after), afterAny: toSet(afterAny), signal: toSet(signal) },
    sleep: toWaitMs(sleep) ?? sleep,
    timeout: toWaitMs(timeout) ?? timeout,
    task: task && toCanonicalTask(task),
  };
}

function toCanonicalTask(task: Readonly<Record<string, unknown>>): object {
  const { payload, nested } = splitPayload(task);
  if (nested === undefined) return task;
  const inner = nested as unknown as Workflow;
  const steps = Object.fromEntries(Object.entries(inner.steps).map(([name, step]) => [name, toCanonical(step)]));
  const workflow = { ...inner, steps, onFailure: inner.onFailure ?? 'stop', version: hasBranching(inner) };
  return { ...task, payload: { ...(payload as object), workflow } };
}
