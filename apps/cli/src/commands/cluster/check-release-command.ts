import { interrupted, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { duration } from '@reeve/command/input/duration';
import { withEnvFile } from '@reeve/command/input/env-file';
import { readableFiles } from '@reeve/command/input/files';
import { addQueues } from '@reeve/command/input/names';
import { clientTls } from '@reeve/command/input/tls-files';
import { nameOption } from '@reeve/command/name-kinds';
import { barStream, type Progress, showProgress } from '@reeve/command/output/progress';
import type { ReleaseReport } from '@reeve/durable/release-check/release-report';
import { formatReleaseReport } from '../../output/release-report.ts';
import type { CliCommand } from '../action.ts';

interface RawCheck {
  readonly queues?: readonly string[];
  readonly only?: readonly string[];
  readonly ignore?: readonly string[];
  readonly replayTimeout?: number;
}

const EXIT_CODE_BY_OUTCOME: Readonly<Record<ReleaseReport['outcome'], ExitCode>> = {
  passed: EXIT_CODES.ok,
  findings: EXIT_CODES.failed,
  incomplete: EXIT_CODES.refused,
};

export function addCheckRelease(program: CliCommand): void {
  program
    .command('check-release')
    .summary('Replay unfinished durable tasks on new code')
    .description(
      'Replay the unfinished durable tasks on new code, without running a step or writing anything. Exits with 1 on a finding, and with 5 if some tasks could not be checked.',
    )
    .argument('<files...>', 'JavaScript or TypeScript modules that export the new handlers')
    .addOption(
      nameOption('task_queue', '--queues <names...>', 'Check only the tasks of these queues').argParser(addQueues),
    )
    .addOption(
      nameOption('handler', '--only <handlers...>', 'Check only the tasks of these handlers').argParser(addNames),
    )
    .addOption(
      nameOption('handler', '--ignore <handlers...>', 'Leave out the tasks of these handlers').argParser(addNames),
    )
    .option(
      '--replay-timeout <duration>',
      'Time that a handler may take from one recorded call to the next (default: 10s)',
      duration,
    )
    .with(withEnvFile)
    .examples(
      'reeve check-release ./handlers.ts',
      'reeve check-release dist/billing.js --queues billing --ignore legacy-export --json',
    )
    .run(checkRelease);
}

/** Parser for a repeatable, comma-separated list of handlers. */
function addNames(text: string, before: readonly string[] = []): readonly string[] {
  return [...new Set([...before, ...text.split(',').map((name) => name.trim())])];
}

async function checkRelease(context: Context, files: readonly string[], raw: RawCheck): Promise<ExitCode> {
  const { settings, output, stop } = context;
  const { queues, only, ignore, replayTimeout: replayTimeoutMs } = raw;
  if (replayTimeoutMs === 0) throw usageError('--replay-timeout must be more than 0', 'Example: --replay-timeout 30s');
  const handlers = readableFiles(files);
  const { runReleaseCheck } = await import('@reeve/worker/release-check');
  const stream = barStream(output);
  let bar: Progress | undefined;
  const onProgress = ({ total }: { readonly total: number }) => {
    if (bar === undefined) bar = showProgress({ label: 'tasks checked', total, stream });
    else bar.advance(1);
  };
  const place = { root: settings.root, namespace: settings.place.namespace, ...clientTls(settings.tls) };
  const options = { ...place, handlers, queues, only, ignore, replayTimeoutMs, signal: stop };
  const report = await withClient(context, (client) =>
    runReleaseCheck({ ...options, client, onProgress: stream && onProgress }),
  )
    .catch((error: unknown) => Promise.reject(stop.aborted ? interrupted() : error))
    .finally(() => bar?.stop());
  await output.show(report, () => formatReleaseReport(report, output.colors));
  return EXIT_CODE_BY_OUTCOME[report.outcome];
}
