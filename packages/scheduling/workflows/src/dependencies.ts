import { headOf, headsIn } from './reference.ts';
import { payloadIn } from './step-task.ts';
import type { Step, StepName, Workflow } from './workflow.ts';

/** What is in no step's gift. */
const OTHER_HEADS: ReadonlySet<string> = new Set(['input', 'item']);

/** The steps that each waits for: those that it names, and those whose results it takes. */
export function parentsIn({ steps }: Workflow): ReadonlyMap<StepName, readonly StepName[]> {
  return new Map(Object.entries(steps).map(([name, step]) => [name, parentsOf(step)]));
}

function parentsOf({ after = [], ...rest }: Step): readonly StepName[] {
  const named = typeof after === 'string' ? [after] : after;
  return [...new Set([...named, ...takenBy(rest)])];
}

/** The steps whose results are taken by something: others need not be remembered. */
export function resultsTaken({ steps, result }: Workflow): ReadonlySet<StepName> {
  return new Set([...Object.values(steps).flatMap((step) => [...takenBy(step)]), ...takenFrom(result)]);
}

function* takenBy({ task, when, each, envFrom }: Omit<Step, 'after'>): Generator<StepName> {
  yield* takenFrom([payloadIn(task).payload, when?.value, each]);
  for (const path of Object.values(envFrom ?? {})) if (!OTHER_HEADS.has(headOf(path))) yield headOf(path);
}

function* takenFrom(value: unknown): Generator<StepName> {
  for (const head of headsIn(value)) if (!OTHER_HEADS.has(head)) yield head;
}

/** A way that leads back to where it began: `a → b → a`; undefined when there is none. */
export function circleIn(parents: ReadonlyMap<StepName, readonly StepName[]>): readonly StepName[] | undefined {
  const done = new Set<StepName>();
  for (const start of parents.keys()) {
    // Each has the parents that are still to be looked at. No recursion: a thousand steps may be in one row.
    const way: { readonly name: StepName; readonly left: StepName[] }[] = [];
    const enter = (name: StepName) => way.push({ name, left: [...(parents.get(name) ?? [])] });
    if (!done.has(start)) enter(start);
    for (let last = way.at(-1); last !== undefined; last = way.at(-1)) {
      const next = last.left.pop();
      if (next === undefined) {
        done.add(last.name);
        way.pop();
      } else if (!done.has(next)) {
        const at = way.findIndex(({ name }) => name === next);
        if (at >= 0)
          return [
            next,
            ...way
              .slice(at)
              .map(({ name }) => name)
              .reverse(),
          ];
        enter(next);
      }
    }
  }
  return undefined;
}
