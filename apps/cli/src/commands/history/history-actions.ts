import { notFound } from '@reeve/command/cli-error';
import { type Context, withClient, withoutNamespace, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count, formatBytes } from '@reeve/command/output/format';
import { barStream, showProgress, showProgressLines } from '@reeve/command/output/progress';
import { acceptBlobLoss, disableHistory, forgetStandby } from '@reeve/operations/history/manage-history';
import { verifyBlobs } from '@reeve/sdk/following';

const ACCEPTED = {
  blobs: 'History gives up the large values that its store lacks.',
  store: 'The next history process that can use its store keeps it, and gives up the large values that it lacks.',
} as const;
const CONSEQUENCES =
  'Tasks that need them fail with blob_missing. A durable task then cannot run its undos, which its error lists in undoFailed.';

/** `reeve history accept-loss`. */
export async function acceptLoss(context: Context): Promise<void> {
  const { root } = context.settings.place;
  const accepted = await withClient(withoutNamespace(context), (client) => acceptBlobLoss(client, root));
  if (accepted === undefined)
    throw notFound('This cluster has never had a blob store', 'Start one with "reeve serve" or "reeve history".');
  await context.output.show({ accepted }, () => `${ACCEPTED[accepted]} ${CONSEQUENCES}`);
}

/** `reeve history disable`. */
export async function disable(context: Context, raw: { readonly forget?: true }): Promise<void> {
  const { root } = context.settings.place;
  const namespaces = await withClient(withoutNamespace(context), (client) => disableHistory(client, root, raw));
  await context.output.show({ namespaces }, () => 'Task history is disabled. Its database is unchanged.');
}

/** `reeve history forget-standby`. */
export async function expectNoStandby(context: Context): Promise<void> {
  const { root } = context.settings.place;
  const namespaces = await withClient(withoutNamespace(context), (client) => forgetStandby(client, root));
  await context.output.show({ namespaces }, () => 'No history standby is expected, until two processes run again.');
}

/** `reeve history verify`. */
export async function verifyHistory(context: Context): Promise<ExitCode> {
  const { output, signal } = context;
  const report = await withReeve(context, (reeve) => {
    const [label, stream] = ['tasks checked', barStream(output)];
    const progress =
      stream === undefined ? showProgressLines(label, output) : showProgress({ label, total: 0, stream });
    return verifyBlobs(reeve, { signal, onTask: () => progress.advance(1) }).finally(() => progress.stop());
  });
  const { blobs, bytes, failed, problems } = report;
  const summary = `Checked ${count(blobs, 'blob')} (${formatBytes(bytes)}): ${failed === 0 ? 'all intact' : count(failed, 'problem')}`;
  await output.show(report, () =>
    [...problems.map(({ taskId, message }) => `${taskId}  ${message}`), summary].join('\n'),
  );
  return failed === 0 ? EXIT_CODES.ok : EXIT_CODES.failed;
}
