/* Follows the references of a workflow, to find where it holds the sensitive values of its steps. */

import { isRecord } from '@reeve/base';
import { readContent } from '@reeve/base/values';
import type { FanOutKind } from '../lifecycle/workflow-handler.ts';
import { descend, descendToItems, distinct, type KeyPath, type TaskMasks } from './mask-value.ts';
import { ANY_KEY } from './sensitive-paths.ts';

type Fields = Readonly<Record<string, unknown>>;

interface TraceOptions {
  /** The paths that the workflow was submitted with. */
  readonly own: readonly KeyPath[];
  readonly fanOut: FanOutKind | undefined;
  readonly findStepMasks: (task: Fields) => TaskMasks | undefined;
}

/** What the sensitive parts of the steps' payloads are made of. */
interface Origins {
  /** Paths in the workflow's definition. */
  readonly literals: KeyPath[];
  /** Paths as references spell them: below `input`, `item` or the name of a step. */
  readonly references: KeyPath[];
}

/** Returns the masks of a workflow's own task, or undefined if neither it nor a step has sensitive paths. */
export function traceWorkflow(payload: unknown, { own, fanOut, findStepMasks }: TraceOptions): TaskMasks | undefined {
  const workflow = toFields(toFields(payload).workflow);
  const steps = Object.entries(toFields(workflow.steps)).map(([name, step]) => [name, toFields(step)] as const);
  const origins: Origins = { literals: [], references: prefix(['input'], own) };
  const outputs: KeyPath[] = [];
  for (const [name, step] of steps) {
    const masks = findStepMasks(toFields(step.task));
    if (masks === undefined) continue;
    traceStep(step, { at: ['workflow', 'steps', name], paths: masks.payload }, origins);
    outputs.push(...prefix([name], masks.result), ['steps', name, 'error']);
  }
  if (own.length === 0 && outputs.length === 0) return undefined;
  const { literals, references } = origins;
  const ofParts = fanOut && prefix(fanOut === 'hosts' ? [ANY_KEY, 'result'] : [], descend(outputs, fanOut));
  return {
    payload: distinct([...literals, ...prefix(['input'], descend(references, 'input'))]),
    result: distinct([...own, ...(ofParts ?? locate(workflow.result, [...references, ...outputs]))]),
    published: own,
  };
}

/** Returns the paths at which the payloads of a workflow's steps receive the sensitive parts of its input. */
export function locateInSteps(payload: unknown, own: readonly KeyPath[]): readonly KeyPath[] {
  const input = prefix(['input'], own);
  return Object.values(toFields(toFields(toFields(payload).workflow).steps)).flatMap((step) => {
    const { task, each } = toFields(step);
    const template = toFields(task).payload ?? { $from: 'item' };
    return locate(template, [...input, ...prefix(['item'], descendToItems(locate(each, input)))]);
  });
}

interface Place {
  /** Where the template is in the workflow's payload. */
  readonly at: KeyPath;
  /** The sensitive paths of the value that the template stands for. */
  readonly paths: readonly KeyPath[];
}

function traceStep({ task, each, undoes }: Fields, { at, paths }: Place, origins: Origins): void {
  // Without a payload, a fan-out passes each item, and an undo step the result of its step.
  const source = each === undefined ? undoes : 'item';
  const implicit = source === undefined ? undefined : { $from: source };
  const found: Origins = { literals: origins.literals, references: [] };
  trace(toFields(task).payload ?? implicit, { at: [...at, 'task', 'payload'], paths }, found);
  origins.references.push(...found.references.filter(([root]) => root !== 'item'));
  trace(each, { at: [...at, 'each'], paths: descend(found.references, 'item') }, origins);
}

function trace(template: unknown, { at, paths }: Place, origins: Origins): void {
  if (paths.length === 0 || template === undefined) return;
  if (isReference(template)) {
    for (const source of toSources(template.$from)) origins.references.push(...prefix(source, paths));
    return trace(template.default, { at: [...at, 'default'], paths }, origins);
  }
  if (paths.some((path) => path.length === 0)) origins.literals.push(at);
  const content = readContent(template);
  if (Array.isArray(content)) {
    for (const item of content) trace(item, { at, paths: descendToItems(paths) }, origins);
  } else {
    for (const [key, member] of Object.entries(toFields(content)))
      trace(member, { at: [...at, key], paths: descend(paths, key) }, origins);
  }
}

/** Returns the paths at which the value of a template contains one of these sources. */
function locate(template: unknown, sources: readonly KeyPath[]): readonly KeyPath[] {
  if (isReference(template)) {
    const own = toSources(template.$from).flatMap((keys) => keys.reduce(descend, sources));
    return [...own, ...locate(template.default, sources)];
  }
  const content = readContent(template);
  if (Array.isArray(content)) return content.flatMap((item) => locate(item, sources));
  return Object.entries(toFields(content)).flatMap(([key, member]) => prefix([key], locate(member, sources)));
}

/** A number is an index, which paths leave out, or else a key. */
function toSources(reference: string): readonly KeyPath[] {
  const keys = reference.split('.');
  return distinct([keys, keys.filter((key, at) => at === 0 || !/^\d+$/.test(key))]);
}

function isReference(value: unknown): value is { readonly $from: string; readonly default?: unknown } {
  return isRecord(value) && typeof value.$from === 'string';
}

function prefix(keys: KeyPath, paths: readonly KeyPath[]): KeyPath[] {
  return paths.map((path) => [...keys, ...path]);
}

/** A stored definition may be any JSON. */
function toFields(value: unknown): Fields {
  return isRecord(value) ? value : {};
}
