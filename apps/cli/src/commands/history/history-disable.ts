import { refusal } from '@reeve/command/cli-error';
import { type Context, withClient, withoutNamespace } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { HistoryStore, NamespaceStore } from '@reeve/task-store';
import { namespaceRoot } from '@reeve/tasks';
import { recordAcceptance } from './history-accept-loss.ts';

export async function disableHistory(context: Context, { forget }: { readonly forget?: true }): Promise<ExitCode> {
  const { root } = context.settings.place;
  const namespaces = await withClient(withoutNamespace(context), async (client) => {
    const names = await new NamespaceStore(client, root).names();
    for (const namespace of names) {
      const store = new HistoryStore(client, namespaceRoot({ root, namespace }));
      if ((await store.disable()) === 'running') {
        const advice = 'Stop every history process first. "reeve history status" lists them.';
        throw refusal('A history process is running', advice);
      }
      if (forget) await store.forget();
    }
    if (forget) await recordAcceptance(client, root);
    return names;
  });
  await context.output.show({ namespaces }, () => 'Task history is disabled. Its database is unchanged.');
  return EXIT_CODES.ok;
}
