import { refusal } from '@reeve/command/cli-error';
import { type Context, withClient, withoutNamespace } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { countRunning, HistoryStore, NamespaceStore } from '@reeve/task-store';
import { namespaceRoot } from '@reeve/tasks';

export async function forgetStandby(context: Context): Promise<ExitCode> {
  const { root } = context.settings.place;
  const namespaces = await withClient(withoutNamespace(context), async (client) => {
    const { servers = [] } = (await new HistoryStore(client, root).read()) ?? {};
    const configured = servers.find(({ expectedProcesses = 1 }) => expectedProcesses > 1);
    if (configured !== undefined) {
      const message = `History on ${configured.host} is configured to expect ${configured.expectedProcesses} processes`;
      throw refusal(
        message,
        'Restart it with a lower --expect-processes, or history.expectProcesses under "reeve serve".',
      );
    }
    if (countRunning({ servers }) > 1)
      throw refusal('A history standby is running', 'Stop it first. "reeve history status" lists the processes.');
    const names = await new NamespaceStore(client, root).names();
    for (const namespace of names) await new HistoryStore(client, namespaceRoot({ root, namespace })).forgetStandby();
    return names;
  });
  await context.output.show({ namespaces }, () => 'No history standby is expected, until two processes run again.');
  return EXIT_CODES.ok;
}
