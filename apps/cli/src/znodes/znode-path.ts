import { quote, usageError } from '@reeve/command/cli-error';
import { validatePath, validateSequentialPath } from '@reeve/wire';

/** A `numbered` path may end in a slash, because the sequence number becomes the name. */
export type Naming = 'whole' | 'numbered';

/** Validates a znode path. @throws CliError `usage` */
export function znodePath(text: string, naming: Naming = 'whole'): string {
  const fault = naming === 'whole' ? validatePath(text) : validateSequentialPath(text);
  if (fault === undefined) return text;
  throw usageError(`Invalid znode path ${quote(text)}: it ${fault}`, 'Example: /shop/tills/4.');
}

/** Groups items by the depth of their paths, parents first. */
export function groupByDepth<T>(items: readonly T[], pathOf: (item: T) => string): readonly (readonly T[])[] {
  const levels = Map.groupBy(items, (item) => (pathOf(item) === '/' ? 0 : pathOf(item).split('/').length));
  return [...levels].toSorted(([a], [b]) => a - b).map(([, level]) => level);
}
