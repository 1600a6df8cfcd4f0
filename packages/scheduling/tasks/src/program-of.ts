import type { Work } from './task.ts';

/** What a command is called. Arguments, and lines of a shell, differ from task to task and may hold secrets. */
export function programName({ argv, shell }: Extract<Work, { readonly kind: 'command' }>): string {
  return shell === undefined ? (argv[0] ?? '') : 'sh';
}
