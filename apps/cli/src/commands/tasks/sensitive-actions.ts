import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import { type DeclaredPaths, listSensitivePaths, unmaskPaths } from '@reeve/operations/sensitive-paths';
import { Layout } from '@reeve/tasks';

/** `reeve handlers sensitive`. */
export async function listSensitive(context: Context): Promise<void> {
  const { output, signal, settings } = context;
  const all = await withClient(context, (client) => listSensitivePaths(client, new Layout(settings.root), { signal }));
  const columns: readonly Column<DeclaredPaths>[] = [
    { head: 'HANDLER', text: ({ handler }) => handler },
    { head: 'PATHS', text: ({ paths }) => paths.join(', ') },
  ];
  await showTable(output, columns, all);
  if (all.length === 0) output.note('No worker has declared a sensitive path.');
}

/** `reeve handlers unmask`. */
export async function unmask(context: Context, handler: string, paths: readonly string[]): Promise<void> {
  const { output, signal } = context;
  const layout = new Layout(context.settings.root);
  const unknown = await withClient(context, (client) => unmaskPaths(client, layout, { handler, paths, signal }));
  if (unknown !== undefined)
    throw usageError(
      `Handler ${quote(handler)} has no sensitive path ${quote(unknown)}`,
      'List the paths with "reeve handlers sensitive".',
    );
  await output.show({ handler, paths, done: 'unmasked' }, () => `${handler}  unmasked ${paths.join(', ')}`);
}
