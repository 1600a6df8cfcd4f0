import type { Coordination } from '@reeve/client';
import { CliError } from '@reeve/command/cli-error';
import { type Context, withClient, withoutNamespace } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { HistoryStore, NamespaceStore, updateBlobRecord } from '@reeve/task-store';
import { Layout, NAMESPACE_DEFAULT, namespaceRoot } from '@reeve/tasks';

const MESSAGES = {
  blobs: 'History gives up the large values that its store lacks.',
  store: 'The next history process that can use its store keeps it, and gives up the large values that it lacks.',
} as const;
const CONSEQUENCES =
  'Tasks that need them fail with blob_missing. A durable task then cannot run its undos, which its error lists in undoFailed.';

/** `reeve history accept-loss`. */
export async function acceptLoss(context: Context): Promise<ExitCode> {
  const { root } = context.settings.place;
  const accepted = await withClient(withoutNamespace(context), async (client) => {
    if ((await client.exists(new Layout(root).blobs)) !== undefined) return recordAcceptance(client, root);
    const facts = {
      code: 'not_found',
      exitCode: EXIT_CODES.notFound,
      advice: 'Start one with "reeve serve" or "reeve history".',
    } as const;
    throw new CliError(facts, 'This cluster has never had a blob store');
  });
  await context.output.show({ accepted }, () => `${MESSAGES[accepted]} ${CONSEQUENCES}`);
  return EXIT_CODES.ok;
}

/**
 * Records that the lost blobs are given up. The store itself is given up only if no process serves it, or a
 * misconfigured second process could take its place.
 */
export async function recordAcceptance(client: Coordination, root: string): Promise<'blobs' | 'store'> {
  const servers = (await new HistoryStore(client, root).read())?.servers ?? [];
  const accepted = servers.some(({ blobProblem }) => blobProblem === undefined || blobProblem.kind === 'corrupt')
    ? 'blobs'
    : 'store';
  for (const namespace of await new NamespaceStore(client, root).names()) {
    if (namespace === NAMESPACE_DEFAULT) continue;
    await updateBlobRecord(client, new Layout(namespaceRoot({ root, namespace })), () => ({ accepted: 'blobs' }));
  }
  await updateBlobRecord(client, new Layout(root), () => ({ accepted }));
  return accepted;
}
