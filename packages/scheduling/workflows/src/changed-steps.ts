import { type AnyStep, hasBranching, isRecord, type StepName, type Workflow } from './workflow.ts';

/** These decide how many items run at once or may fail, and not what a task does. */
const IGNORED_KEYS: ReadonlySet<string> = new Set(['parallel', 'failuresMax']);

/**
 * Lists the steps of a corrected definition that have to start over, because they are new or changed. An undo step is never
 * among them: its earlier tasks show what has been undone.
 */
export function listChangedSteps(before: Workflow, after: Workflow): readonly StepName[] {
  // The other format gives references to a skipped step another meaning.
  const isSameFormat = hasBranching(before) === hasBranching(after);
  const isSame = (name: StepName, step: AnyStep) =>
    Object.hasOwn(before.steps, name) && toText(before.steps[name] as AnyStep) === toText(step);
  return Object.entries(after.steps).flatMap(([name, step]) =>
    step.undoes !== undefined || (isSameFormat && isSame(name, step)) ? [] : name,
  );
}

function toText(step: AnyStep): string {
  const compared = Object.entries(step).filter(([key]) => !IGNORED_KEYS.has(key));
  const sortKeys = (_: string, value: unknown) =>
    isRecord(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
  return JSON.stringify(Object.fromEntries(compared), sortKeys);
}
