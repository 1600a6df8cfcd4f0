import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { renderTable } from '@reeve/command/output/table';
import { type DeclaredPaths, listSensitivePaths, unmaskPaths } from '@reeve/operations/sensitive-paths';
import { Layout } from '@reeve/tasks';

/** `reeve handlers sensitive`. */
export async function listSensitive(context: Context): Promise<ExitCode> {
  const { output, signal, settings } = context;
  const all = await withClient(context, (client) => listSensitivePaths(client, new Layout(settings.root), { signal }));
  const columns = [
    { head: 'HANDLER', text: ({ handler }: DeclaredPaths) => handler },
    { head: 'PATHS', text: ({ paths }: DeclaredPaths) => paths.join(', ') },
  ];
  if (output.format === 'json') for (const declared of all) await output.json(declared);
  else if (all.length > 0) await output.line(renderTable(columns, all, output));
  else output.note('No worker has declared a sensitive path.');
  return EXIT_CODES.ok;
}

/** `reeve handlers unmask`. */
export async function unmask(context: Context, handler: string, paths: readonly string[]): Promise<ExitCode> {
  const { output, signal } = context;
  const layout = new Layout(context.settings.root);
  const unknown = await withClient(context, (client) => unmaskPaths(client, layout, { handler, paths, signal }));
  if (unknown !== undefined)
    throw usageError(
      `Handler ${quote(handler)} has no sensitive path ${quote(unknown)}`,
      'List the paths with "reeve handlers sensitive".',
    );
  await output.show({ handler, paths, done: 'unmasked' }, () => `${handler}  unmasked ${paths.join(', ')}`);
  return EXIT_CODES.ok;
}
