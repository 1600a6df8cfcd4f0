import { toWaitMs } from './step-settings.ts';
import { splitPayload } from './task-template.ts';
import {
  type AnyStep,
  hasBranching,
  isRecord,
  type SignalStep,
  type SleepStep,
  type StepName,
  type Workflow,
} from './workflow.ts';

/** What a corrected definition changes. */
export interface Correction {
  /** The definition to store. */
  readonly workflow: Workflow;
  /**
   * The steps that start over. Undo steps never do, because their earlier tasks are the record of what has been undone.
   */
  readonly changed: readonly StepName[];
  /** The steps that are missing, or have become undo steps. */
  readonly dropped: readonly StepName[];
}

/** Compares two definitions by their meaning. An unchanged step keeps its stored task, because only an equal payload resumes. */
export function applyCorrection(before: Workflow, after: Workflow): Correction {
  // Version 3 treats the steps after a skipped step differently, so every step counts as changed if the format changes.
  const isSameFormat = hasBranching(before) === hasBranching(after);
  const changed: StepName[] = [];
  const steps = Object.entries(after.steps).map(([name, step]) => {
    const old = isSameFormat && Object.hasOwn(before.steps, name) ? before.steps[name] : undefined;
    if (old !== undefined && toText(old) === toText(step)) return [name, old.task ? { ...step, task: old.task } : step];
    if (step.undoes === undefined) changed.push(name);
    return [name, step];
  });
  const isStep = ({ steps }: Workflow, name: StepName) =>
    Object.hasOwn(steps, name) && steps[name]?.undoes === undefined;
  const dropped = Object.keys(before.steps).filter((name) => isStep(before, name) && !isStep(after, name));
  return { workflow: { ...after, steps: Object.fromEntries(steps) }, changed, dropped };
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
