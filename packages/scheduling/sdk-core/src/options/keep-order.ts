import { canKeepOrder, type TaskSpec } from '@reeve/tasks';
import { invalid, quoteValue } from '../submit/argument-checks.ts';
import type { TaskOptions } from './submit-options.ts';

/** @throws ReeveError `invalid_task` */
export function parseKeepOrder({ keepOrder = false }: TaskOptions): boolean {
  if (typeof keepOrder === 'boolean') return keepOrder;
  throw invalid(`Invalid keepOrder ${quoteValue(keepOrder)}.`, 'Use true or false.');
}

/** Applies the option `keepOrder`, which is the default with a serial key. @throws ReeveError `invalid_task` */
export function withKeepOrder(spec: TaskSpec, options: TaskOptions): TaskSpec {
  if (options.keepOrder === undefined ? !canKeepOrder(spec) : !parseKeepOrder(options)) return spec;
  if (canKeepOrder(spec)) return { keepOrder: true, ...spec };
  const advice = 'Add a key such as "serial:account-7" to "keys" (--key), or remove "keepOrder".';
  throw invalid('"keepOrder" requires a serial key.', advice);
}
