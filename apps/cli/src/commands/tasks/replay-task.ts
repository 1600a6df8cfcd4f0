import { interrupted, quote, usageError } from '@reeve/command/cli-error';
import { type Context, withClient, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { readableFiles } from '@reeve/command/input/files';
import { clientTls } from '@reeve/command/input/tls-files';
import { plainText } from '@reeve/command/output/terminal-text';
import type { ReplayReport } from '@reeve/durable/release-check/release-report';
import { getSession } from '@reeve/sdk/following';
import { isTaskId, type TaskId } from '@reeve/tasks';
import { runReplay } from '@reeve/worker/release-check';

/** Parsed arguments of `reeve tasks replay`. */
export interface RawReplay {
  readonly id: string;
  readonly files: readonly string[];
  readonly run?: true;
  readonly from?: string;
  readonly inspect?: true;
  readonly inspectPort?: number;
}

export async function replayTask(
  context: Context,
  { id, files, run, from, inspect, inspectPort }: RawReplay,
): Promise<ExitCode> {
  const { settings, output, stop: signal } = context;
  if (!isTaskId(id))
    throw usageError(`Invalid task id ${quote(id)}`, 'Pass the whole id, as "reeve tasks list" shows it.');
  const python = files.find((file) => file.endsWith('.py'));
  const other = files.find((file) => !file.endsWith('.py'));
  if (python !== undefined && other !== undefined)
    throw usageError(
      `Cannot load ${quote(python)} together with ${quote(other)}`,
      'Pass either Python modules, or JavaScript and TypeScript modules.',
    );
  const options = {
    ...{ taskId: id, handlers: readableFiles(files), runsSteps: run === true, from, signal },
    ...{ namespace: settings.place.namespace, ...clientTls(settings.tls) },
    runtime: python === undefined ? ('node' as const) : ('python' as const),
    inspect: (inspect ?? inspectPort) === undefined ? undefined : `127.0.0.1:${inspectPort ?? 9229}`,
  };
  const report = await withReeve(context, (reeve) => {
    const { history, layout } = getSession(reeve);
    const readArchived = async (taskId: TaskId) => (await history.call('journal', { taskId }, { signal }))?.runs[0];
    return withClient(context, (client) => runReplay({ ...options, client, layout, readArchived }));
  }).catch((error: unknown) => Promise.reject(signal.aborted ? interrupted() : error));
  await output.show(report, () => formatReport(report).map(plainText).join('\n'));
  return report.end === 'failed' || report.difference !== undefined ? EXIT_CODES.failed : EXIT_CODES.ok;
}

function formatReport(report: ReplayReport): readonly string[] {
  const { handler, replayed, ran, difference } = report;
  return [
    `${handler}: replayed ${replayed} recorded ${replayed === 1 ? 'outcome' : 'outcomes'}`,
    ...ran.map(
      ({ name, error }) => `ran step ${JSON.stringify(name)}${error ? `: ${error.stack ?? error.message}` : ''}`,
    ),
    ...(difference === undefined ? [] : [`The code differs from the records: the task ${difference}.`]),
    describeEnd(report),
  ].flatMap((text) => text.split('\n'));
}

function describeEnd({ end, before = '', result, error }: ReplayReport): string {
  if (end === 'succeeded') return `Returned ${JSON.stringify(result) ?? 'nothing'}`;
  if (end === 'failed') return `Failed with ${error?.code}: ${error?.stack ?? error?.message}`;
  if (end === 'deferred') return `Deferred: ${error?.message}`;
  if (end === 'waiting') return 'Stopped where the task would wait or restart.';
  if (before === 'handler')
    return 'Stopped before the handler, which is not durable and has no records. Pass --run to run it.';
  if (before.startsWith('request'))
    return `Stopped before the ${before}, because a replay writes nothing to the cluster.`;
  return `Stopped before the ${before}, which has no recorded outcome.${before.startsWith('step') ? ' Pass --run to run it.' : ''}`;
}
