import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count, formatBytes } from '@reeve/command/output/format';
import { barStream, showProgress, showProgressLines } from '@reeve/command/output/progress';
import { verifyBlobs } from '@reeve/sdk/following';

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
