import type { JournalEntry } from '@reeve/tasks';
import type { AnyStep, StepName, WaitStep } from './workflow.ts';

/** The fields of a signal step's result. */
export const SIGNAL_FIELDS = ['name', 'payload'];

export function isWaitStep(step: AnyStep): step is WaitStep {
  return step.task === undefined;
}

export function isSignalStep(step: AnyStep | undefined): boolean {
  return step !== undefined && 'signal' in step && step.signal !== undefined;
}

/** The signals that end the step. Undefined for a sleep. */
export function listSignals({ signal }: WaitStep): readonly string[] | undefined {
  return signal === undefined ? undefined : [signal].flat();
}

/** The name of a wait step's journal entry. Each run has its own, because a retry may have to wait again. */
export function waitEntryName(step: StepName, run: number): string {
  return run === 0 ? step : `${step} (retry ${run})`;
}

/** The step that a journal entry belongs to. */
export function toStepName({ name }: JournalEntry): StepName {
  return name.split(' ', 1)[0] as string;
}

/** The run that a journal entry belongs to. */
export function toWaitRun({ name }: JournalEntry): number {
  return Number(/ \(retry (\d+)\)$/.exec(name)?.[1] ?? 0);
}

/**
 * Whether a wait is over, and did not time out. An archived entry may have neither `signals` nor `signal`. Its timeout then failed the workflow, so the workflow's error shows it.
 */
export function hasPassed({ kind, state, signals, signal }: JournalEntry): boolean {
  return state === 'succeeded' && (kind === 'sleep' || signal !== undefined || signals === undefined);
}

/** Describes a signal step that has timed out. */
export function describeTimeout({ signals = [] }: JournalEntry): string {
  return `Timed out waiting for the signal ${signals.join(' or ')}`;
}
