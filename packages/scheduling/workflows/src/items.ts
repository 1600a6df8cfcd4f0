import { hash32 } from '@reeve/base';
import { readContent } from '@reeve/base/values';
import { isConditionMet, isItemCondition } from './condition.ts';
import { isReference, resolve, type Scope } from './reference.ts';
import { isFullTail } from './steps/step-outcome.ts';
import { ITEMS_MAX, type Step, StepError } from './workflow.ts';

const DIGEST_SEEDS = [0x9e3779b9, 0x3c6ef372, 0xdaa66d2b];

/** One item of a fan-out. */
export interface Item {
  /** The position in the list before `when` filtered it. */
  readonly index: number;
  readonly value: unknown;
}

/** Lists the items that a fan-out runs: list elements or non-blank lines that pass its `when`. @throws StepError */
export function selectItems({ each, when }: Step, scope: Scope): readonly Item[] {
  const resolved = readContent(resolve(each, scope)) ?? [];
  if (typeof resolved === 'string') requireWholeText(each, resolved, scope);
  const values = typeof resolved === 'string' ? resolved.split(/\r?\n/).filter((line) => line.trim() !== '') : resolved;
  if (!Array.isArray(values)) {
    throw new StepError(
      { code: 'no_list' },
      `"each" must be a list or lines of text; got a value of type ${typeof values}.`,
    );
  }
  const all = values.map((value: unknown, index) => ({ index, value }));
  const items =
    when !== undefined && isItemCondition(when)
      ? all.filter(({ value }) => isConditionMet(when, { ...scope, item: value }))
      : all;
  if (items.length <= ITEMS_MAX) return items;
  const message = `"each" has ${items.length} items; the limit is ${ITEMS_MAX}. Pass a batch of items to each task.`;
  throw new StepError({ code: 'too_wide' }, message);
}

function requireWholeText(each: unknown, text: string, scope: Scope): void {
  const [, path] = (isReference(each) && /^steps\.(.+\.std(?:out|err))$/.exec(each.$from)) || [];
  if (path === undefined || scope.steps.has('steps') || !isFullTail(text)) return;
  const message = `"each" reads steps.${path}, which has only the last 8 KiB of the output. Use ${path}.`;
  throw new StepError({ code: 'output_truncated' }, message);
}

/** Returns how many items may fail without failing the step. */
export function failuresAllowed({ failuresMax = 0 }: Step, items: number): number {
  return typeof failuresMax === 'number' ? failuresMax : Math.floor((Number.parseInt(failuresMax, 10) * items) / 100);
}

/** Returns a hexadecimal digest of an item or a list. It is stored, so it must not change. */
export function digestValue(value: unknown): string {
  const json = JSON.stringify(value ?? null);
  return DIGEST_SEEDS.map((seed) => hash32(json, seed).toString(16).padStart(8, '0')).join('');
}
