import { BackupError } from '@reeve/backup/backup-error';
import { recordSuccess, toFailure, updateRecord } from '@reeve/backup/record-outcome';
import { pruneBackups } from '@reeve/backup/repository/prune';
import { openRepository, type Repository } from '@reeve/backup/repository/repository';
import { StageProgress } from '@reeve/backup/stage-progress';
import { formatDuration, messageOf } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withoutNamespace } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count, formatBytes } from '@reeve/command/output/format';
import { barStream } from '@reeve/command/output/progress';
import { interruptible } from '@reeve/command/processes/interruptible';
import { sendToParent, toHealth, waitForTurn } from '@reeve/command/processes/parent';
import { toReport } from '@reeve/command/report-error';
import { createLogger } from '../../logger.ts';
import { serve } from '../../processes/serve.ts';
import { describeContent, describePrune, summarize } from './describe-backup.ts';
import { BACKUPS_KEPT, type RawBackup } from './options.ts';

const EVERY_MS_MIN = 1_000;
const STOP_MS_MAX = 10_000;

/** `reeve backup`. */
export async function backUp(context: Context, raw: RawBackup): Promise<ExitCode> {
  const { to, every } = raw;
  if (to === undefined) throw usageError('--to is required', 'Example: reeve backup --to /var/backups/reeve.');
  const [cluster, repository] = [withoutNamespace(context), openRepository(to, '--to')];
  return every === undefined
    ? backUpOnce(cluster, repository, raw)
    : runSchedule(cluster, repository, { ...raw, to, every });
}

async function backUpOnce(context: Context, repository: Repository, { history, keep }: RawBackup): Promise<ExitCode> {
  const { output, signal } = context;
  const { takeBackup } = await import('@reeve/backup/create/take-backup');
  const progress = new StageProgress(barStream(output), output);
  const { manifest, copiedBytes } = await takeBackup(context, { repository, history, progress })
    .finally(() => progress.stop())
    .catch(async (error: unknown) => {
      const isRecordable = !signal.aborted && toReport(error).exitCode !== EXIT_CODES.unreachable;
      if (isRecordable) await updateRecord(context, () => ({ lastFailure: toFailure(error) })).catch(() => undefined);
      throw error;
    });
  const summary = { ...summarize(manifest), destination: repository.name, copiedBytes };
  const { id, problems, deletedBlobs } = summary;
  const advice = 'Fix the cause, and back up again. "reeve restore" takes this backup only with --allow-incomplete.';
  const failure =
    problems.length === 0
      ? undefined
      : new BackupError({ code: 'backup_incomplete', advice }, `Backup ${id} is incomplete. ${problems.join('\n')}`);
  await updateRecord(context, (known) =>
    failure === undefined ? recordSuccess(known, manifest, repository.name) : { lastFailure: toFailure(failure) },
  ).catch((error: unknown) => output.warn(`Cannot record the backup in the cluster: ${messageOf(error)}`));
  const content = `${describeContent(summary)}; ${formatBytes(copiedBytes)} written`;
  await output.show(summary, () => `Backup ${id} in ${repository.name}: ${content}`);
  if (deletedBlobs > 0)
    output.note(
      `The cluster no longer had ${count(deletedBlobs, 'large value')} of deleted, expired or given-up tasks.`,
    );
  if (keep !== undefined) output.note(describePrune(await pruneBackups(repository, { keep, signal })));
  if (failure !== undefined) throw failure;
  await sendToParent({ kind: 'ready', facts: summary });
  return EXIT_CODES.ok;
}

async function runSchedule(
  context: Context,
  repository: Repository,
  { to, every: everyMs, keep = BACKUPS_KEPT, history }: RawBackup & { readonly to: string; readonly every: number },
): Promise<ExitCode> {
  if (everyMs < EVERY_MS_MIN) throw usageError('--every must be at least 1s', 'Example: --every 1h.');
  const { BackupSchedule } = await import('@reeve/backup/backup-schedule');
  const logger = await createLogger({ name: 'backup', level: context.settings.logLevel });
  const args = ['backup', `--to=${to}`, `--keep=${keep}`, '--json', ...(history ? [] : ['--no-history'])];
  await interruptible(waitForTurn(), context.stop);
  const schedule = new BackupSchedule(context, { repository, everyMs, args, logger });
  return serve(context, {
    facts: { destination: repository.name, everyMs, keep, pid: process.pid },
    message: `Backing up to ${repository.name} every ${formatDuration(everyMs)}, and keeping ${count(keep, 'backup')}`,
    probe: { health: () => toHealth(schedule.problem) },
    stop: () => schedule.stop(),
    stopMsMax: STOP_MS_MAX,
  });
}

/** `reeve backup disable`. */
export async function disable(context: Context): Promise<void> {
  await updateRecord(withoutNamespace(context), () => ({ schedule: undefined, failing: undefined }));
  await context.output.show(
    { scheduled: false },
    () => 'Scheduled backups are not expected until a schedule runs again',
  );
}
