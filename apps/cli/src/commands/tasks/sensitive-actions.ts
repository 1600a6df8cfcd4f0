import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { renderTable } from '@reeve/command/output/table';
import { SensitiveStore } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';

interface Declared {
  readonly handler: string;
  readonly paths: readonly string[];
}

/** `reeve handlers sensitive`. */
export async function listSensitive(context: Context): Promise<ExitCode> {
  const { output } = context;
  const all = await withStore(context, (store) => readDeclared(store, context));
  const columns = [
    { head: 'HANDLER', text: ({ handler }: Declared) => handler },
    { head: 'PATHS', text: ({ paths }: Declared) => paths.join(', ') },
  ];
  if (output.format === 'json') for (const declared of all) await output.json(declared);
  else if (all.length > 0) await output.line(renderTable(columns, all, output));
  else output.note('No worker has declared a sensitive path.');
  return EXIT_CODES.ok;
}

/** `reeve handlers unmask`. */
export async function unmask(context: Context, handler: string, paths: readonly string[]): Promise<ExitCode> {
  const { output, signal } = context;
  await withStore(context, async (store) => {
    const declared = (await readDeclared(store, context)).find((one) => one.handler === handler)?.paths ?? [];
    const unknown = paths.find((path) => !declared.includes(path));
    if (unknown !== undefined)
      throw usageError(
        `Handler ${quote(handler)} has no sensitive path ${quote(unknown)}`,
        'List the paths with "reeve handlers sensitive".',
      );
    await store.remove({ [handler]: paths }, { signal });
  });
  await output.show({ handler, paths, done: 'unmasked' }, () => `${handler}  unmasked ${paths.join(', ')}`);
  return EXIT_CODES.ok;
}

async function readDeclared(store: SensitiveStore, { signal }: Context): Promise<readonly Declared[]> {
  return Object.entries(await store.read({ signal })).map(([handler, paths]) => ({ handler, paths }));
}

function withStore<T>(context: Context, work: (store: SensitiveStore) => Promise<T>): Promise<T> {
  return withClient(context, (client) => work(new SensitiveStore(client, new Layout(context.settings.root))));
}
