import { parentsIn } from './dependencies.ts';
import { peek, type Scope, withoutLastBreak } from './reference.ts';
import type { Condition, Step, StepName, Workflow } from './workflow.ts';

/**
 * Why a step did not run. `condition`: its `when` was not met. `not_needed`: it is for failures, and there was none.
 * `upstream_failed`: something that it needs has failed. `stopped`: another step has failed, or somebody cancelled it all.
 */
export type SkipReason = 'condition' | 'not_needed' | 'upstream_failed' | 'stopped';

/** What became of a step. */
export type StepEnd =
  | { readonly kind: 'succeeded'; readonly result?: unknown }
  | { readonly kind: 'failed' }
  | { readonly kind: 'skipped'; readonly why: SkipReason };

/** A step whose turn has come. */
export interface Turn {
  readonly name: StepName;
  readonly step: Step;
  /** `run`, or why it is skipped. */
  readonly is: 'run' | SkipReason;
}

/** One run of a workflow: says which steps are next, from what became of the others. Nothing else decides. */
export class Course {
  readonly #workflow: Workflow;
  readonly #parents: ReadonlyMap<StepName, readonly StepName[]>;
  readonly #children = new Map<StepName, StepName[]>();
  /** How many steps each still waits for. */
  readonly #awaited = new Map<StepName, number>();
  readonly #ends = new Map<StepName, StepEnd>();
  readonly #values = new Map<string, unknown>();
  #due: StepName[] = [];
  #isHalted = false;

  constructor(workflow: Workflow, input: unknown) {
    this.#workflow = workflow;
    this.#parents = parentsIn(workflow);
    this.#values.set('input', input ?? null);
    for (const [name, parents] of this.#parents) {
      this.#awaited.set(name, parents.length);
      if (parents.length === 0) this.#due.push(name);
      for (const parent of parents) this.#children.set(parent, [...(this.#children.get(parent) ?? []), name]);
    }
  }

  /** Whether nothing starts any more but what is for failures or runs however it ended. */
  get isHalted(): boolean {
    return this.#isHalted;
  }

  /** How many steps have ended. */
  get ended(): number {
    return this.#ends.size;
  }

  /** The input and all results: what references lead to. */
  get scope(): Scope {
    return this.#values;
  }

  /** What became of a step; undefined while that is open. */
  endOf(name: StepName): StepEnd | undefined {
    return this.#ends.get(name);
  }

  /**
   * The steps whose turn has come since the last call. Those that are skipped have ended with that, but for what is `stopped`:
   * it may have been begun before, by somebody who did not know yet.
   */
  next(): readonly Turn[] {
    const turns: Turn[] = [];
    for (let name = this.#due.shift(); name !== undefined; name = this.#due.shift()) {
      const step = this.#workflow.steps[name] as Step;
      const is = this.#turnOf(name, step);
      turns.push({ name, step, is });
      if (is !== 'run' && is !== 'stopped') this.end(name, { kind: 'skipped', why: is });
    }
    return turns;
  }

  /** Takes what became of a step. */
  end(name: StepName, end: StepEnd): void {
    this.#ends.set(name, end);
    this.#values.set(name, end.kind === 'succeeded' ? end.result : undefined);
    if (end.kind === 'failed' && this.#workflow.onFailure !== 'continue') this.#isHalted = true;
    for (const child of this.#children.get(name) ?? []) {
      const left = (this.#awaited.get(child) as number) - 1;
      this.#awaited.set(child, left);
      if (left === 0) this.#due.push(child);
    }
  }

  /** It is to end, though no step may have failed yet: what cleans up still runs. */
  halt(): void {
    this.#isHalted = true;
  }

  #turnOf(name: StepName, { run = 'succeeded', when }: Step): Turn['is'] {
    const ends = (this.#parents.get(name) ?? []).map((parent) => this.#ends.get(parent) as StepEnd);
    const isSpoilt = ends.some(isBad);
    if (run === 'failed' && !isSpoilt) return 'not_needed';
    if (run === 'succeeded') {
      if (isSpoilt) return 'upstream_failed';
      if (this.#isHalted) return 'stopped';
      if (ends.some((end) => end.kind === 'skipped' && end.why === 'not_needed')) return 'not_needed';
    }
    return when === undefined || holds(when, this.#values) ? 'run' : 'condition';
  }
}

/** Whether what follows cannot have what it needs. */
export function isBad(end: StepEnd): boolean {
  return end.kind === 'failed' || (end.kind === 'skipped' && (end.why === 'upstream_failed' || end.why === 'stopped'));
}

/** Whether a condition is met. All that it says must hold. */
export function holds({ value, equals, above, below, exists }: Condition, scope: Scope): boolean {
  const found = peek(value, scope) ?? null;
  if (exists !== undefined && exists !== (found !== null)) return false;
  if (equals !== undefined && !isMeant(found, equals)) return false;
  const number = typeof found === 'string' && found.trim() !== '' ? Number(found) : found;
  if (above !== undefined && !(typeof number === 'number' && number > above)) return false;
  return below === undefined || (typeof number === 'number' && number < below);
}

/** Commands print texts: `true` and a line break mean true. */
function isMeant(found: unknown, equals: unknown): boolean {
  if (typeof found !== 'string' || typeof equals === 'object') return isSame(found, equals);
  return withoutLastBreak(found) === withoutLastBreak(String(equals));
}

function isSame(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b;
  const [ofA, ofB] = [Object.entries(a), new Map(Object.entries(b))];
  const isLike = Array.isArray(a) === Array.isArray(b) && ofA.length === ofB.size;
  return isLike && ofA.every(([key, value]) => ofB.has(key) && isSame(value, ofB.get(key)));
}
