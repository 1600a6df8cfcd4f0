import { isRecord } from '@reeve/base';
import { readContent } from '@reeve/base/values';
import { type StepOutcome, toStepStatus, truncatedOutput } from './steps/step-outcome.ts';
import { type Reference, StepError, type StepName } from './workflow.ts';

/** The values that references resolve against. */
export interface Scope {
  readonly input?: unknown;
  readonly item?: unknown;
  /** The scheduled run that the workflow belongs to, with ISO 8601 times. */
  readonly schedule?: { readonly name: string; readonly at: string; readonly previousAt?: string } | undefined;
  /** The finished steps. A step named `steps` or `schedule` hides the built-in root of that name. */
  readonly steps: ReadonlyMap<StepName, StepOutcome>;
  /** The step that is being undone. If it has no result, every path into that result is null. */
  readonly undone?: StepName;
}

/** The value at a path, or the reason why there is none. */
type Lookup = { readonly value: unknown } | { readonly missing: string };

const KEYS_SHOWN_MAX = 10;

export function isReference(value: unknown): value is Reference {
  if (!isRecord(value) || typeof value.$from !== 'string') return false;
  return Object.keys(value).every((key) => key === '$from' || key === 'default');
}

/** Returns the first segment of a path. */
export function pathRoot(path: string): string {
  return path.split('.', 1)[0] as string;
}

/** Yields every reference within a value, including those in defaults. */
export function* findReferences(value: unknown): Generator<Reference> {
  if (isReference(value)) yield value;
  if (typeof value !== 'object' || value === null) return;
  for (const part of Object.values(value)) yield* findReferences(part);
}

export function referencesItem(value: unknown): boolean {
  return [...findReferences(value)].some(({ $from }) => pathRoot($from) === 'item');
}

/** Replaces every reference within a value. Substituted values are never searched for references. @throws StepError */
export function resolve(value: unknown, scope: Scope): unknown {
  return mapReferences(value, (reference) => resolveReference(reference, scope));
}

/** Resolves the `result` of a workflow, in which a whole step without a result stands for null. @throws StepError */
export function resolveResult(value: unknown, scope: Scope): unknown {
  const resolved = mapReferences(value, (reference) => {
    const isWholeStep = scope.steps.has(reference.$from) && !('default' in reference);
    return isWholeStep && 'missing' in lookUp(reference.$from, scope) ? null : resolveReference(reference, scope);
  });
  return resolved ?? undefined;
}

/** Whether a path starts at a step that was skipped or failed. */
export function isBlockedPath(path: string, { steps }: Scope): boolean {
  const outcome = steps.get(pathRoot(path));
  return outcome !== undefined && outcome.kind !== 'succeeded';
}

/** Whether a path starts at a step that has no result, for whatever reason. */
export function lacksResult(path: string, scope: Scope): boolean {
  const root = pathRoot(path);
  return scope.steps.has(root) && 'missing' in lookUp(root, scope);
}

/** Whether a path has a value other than null. */
export function hasValue(path: string, scope: Scope): boolean {
  const found = lookUp(path, scope);
  return 'value' in found && found.value !== null;
}

export function mapReferences(value: unknown, replace: (reference: Reference) => unknown): unknown {
  if (isReference(value)) return replace(value);
  if (Array.isArray(value)) return value.map((part) => mapReferences(part, replace) ?? null);
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, mapReferences(part, replace)]));
}

/** Removes the line break that ends the output of most commands. */
export function trimFinalNewline(text: string): string {
  return text.replace(/\r?\n$/, '');
}

function resolveReference(reference: Reference, scope: Scope): unknown {
  const { $from: path } = reference;
  const found = lookUp(path, scope);
  if (('missing' in found || found.value === null) && 'default' in reference) return resolve(reference.default, scope);
  if (pathRoot(path) === scope.undone && lacksResult(path, scope)) return null;
  if ('missing' in found)
    throw new StepError({ code: 'reference_missing' }, `Cannot resolve "${path}": ${found.missing}`);
  if (readsTruncatedOutput(path, scope)) throw truncatedOutput(`Cannot resolve "${path}"`);
  return found.value;
}

function lookUp(path: string, scope: Scope): Lookup {
  const [root = '', ...keys] = path.split('.');
  const start = lookUpRoot(root, keys[0] ?? '', scope);
  if ('missing' in start) return start;
  let { value } = start;
  let parent = root;
  for (const key of keys) {
    value = readContent(value);
    const isPresent = typeof value === 'object' && value !== null && Object.hasOwn(value, key);
    if (!isPresent) return { missing: `${parent} ${describeValue(value)}. Correct the path, or add a "default".` };
    value = (value as Readonly<Record<string, unknown>>)[key];
    parent = `${parent}.${key}`;
    if (value === undefined) return { missing: `${parent} failed or returned no result. Add a "default".` };
  }
  return { value };
}

function lookUpRoot(root: string, firstKey: string, scope: Scope): Lookup {
  const outcome = scope.steps.get(root);
  if (outcome !== undefined) return lookUpResult(root, outcome);
  if (root === 'input' || root === 'item') return { value: scope[root] ?? null };
  if (root === 'schedule') {
    if (scope.schedule !== undefined) return { value: scope.schedule };
    return { missing: 'this run was not started by a schedule. Add a "default".' };
  }
  const named = root === 'steps' ? scope.steps.get(firstKey) : undefined;
  return named === undefined ? { missing: 'there is no such step.' } : { value: { [firstKey]: toStepStatus(named) } };
}

function lookUpResult(name: StepName, outcome: StepOutcome): Lookup {
  if (outcome.kind === 'skipped') return { missing: `step ${name} was skipped. Add a "default" or a "when".` };
  if (outcome.kind === 'failed')
    return { missing: `step ${name} failed. Add a "default", or use steps.${name}.error, .exitCode or .stderr.` };
  if (outcome.result === undefined) return { missing: `step ${name} returned no result. Add a "default".` };
  return { value: outcome.result };
}

/** A whole result counts as truncated only for its standard output: standard error is a log, unless it is read by name. */
function readsTruncatedOutput(path: string, { steps }: Scope): boolean {
  const root = pathRoot(path);
  const outcome = steps.get(root);
  if (outcome?.kind !== 'succeeded') return false;
  return (outcome.truncated ?? []).some((stream) => {
    const full = `${root}.${stream}`;
    return full === path || (full.endsWith('.stdout') && full.startsWith(`${path}.`));
  });
}

function describeValue(value: unknown): string {
  if (Array.isArray(value)) return `is a list of length ${value.length}`;
  if (!isRecord(value)) return `is ${value === null ? 'null' : `a ${typeof value}`}`;
  const keys = Object.keys(value);
  if (keys.length === 0) return 'is an empty object';
  const shown = keys.slice(0, KEYS_SHOWN_MAX).join(', ').slice(0, 200);
  return `has the keys ${shown}${keys.length > KEYS_SHOWN_MAX ? ', …' : ''}`;
}
