import { formatDuration } from '@reeve/base';
import { OPTION_ALIASES } from '@reeve/sdk-core/options/task-options';

/** The duration fields of a task whose name does not state a unit. */
export const TASK_DURATIONS = [
  ...Object.entries(OPTION_ALIASES).flatMap(([name, { kind }]) => (kind === 'duration' ? [name] : [])),
  'debounce.wait',
  'debounce.maxWait',
];

export interface BareDuration {
  readonly field: string;
  /** Phrased to follow the name of the input. */
  readonly warning: string;
}

/** Finds durations without a unit. They mean milliseconds, but most authors expect seconds. */
export function findBareDurations(object: unknown, fields: readonly string[]): readonly BareDuration[] {
  if (typeof object !== 'object' || object === null) return [];
  return fields.flatMap((field) => {
    const value = field.split('.').reduce<unknown>((parent, key) => Reflect.get(Object(parent), key), object);
    if (typeof value !== 'number' || value === 0) return [];
    const read = formatDuration(value);
    const warning = `has "${field}: ${value}" without a unit, which is read as milliseconds (${read}). Write ${value}s for seconds, or ${value}ms to keep it.`;
    return [{ field, warning }];
  });
}
