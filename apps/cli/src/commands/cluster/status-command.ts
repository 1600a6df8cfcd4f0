import { sleep } from '@reeve/base/timers';
import type { NamespaceLead, Overview, QueueSummary, Reeve, TaskState } from '@reeve/sdk';
import type { BlobProblem } from '@reeve/task-store';
import { describeAbandoned } from '@reeve/tasks/events';
import { STRANDED_CODES } from '@reeve/tasks/stranded';
import { type Command, Option } from 'commander';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { renderDetails } from '../../output/details.ts';
import { ago, count, paintState, withThousands } from '../../output/format.ts';
import type { Output } from '../../output/output.ts';
import { renderTable } from '../../output/table.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { OutboxStatus } from '../outbox/status.ts';
import {
  CHECK_LEVELS,
  type CheckLevel,
  checkStatus,
  formatPrimaryFailure,
  readCoordinatorProblems,
} from './check-status.ts';
import type { BackupStatus } from './read-backups.ts';

const WATCH_PAUSE_MS = 1_000;
/** Maximum number of lost workers or waiting reasons to print. */
const LINES_MAX = 10;

interface RawStatus {
  readonly watch?: true;
  readonly check?: CheckLevel;
}

interface Status extends Overview {
  readonly coordinatorProblems?: readonly string[];
  readonly backups?: BackupStatus;
  readonly outboxes?: readonly OutboxStatus[];
  readonly blobProblems?: readonly BlobProblem[];
  readonly missingStandby?: string;
  readonly otherProcesses?: readonly string[];
}

export function addStatus(program: Command, act: Act): void {
  const command = program
    .command('status')
    .summary('Show cluster status')
    .description('Show the primary master, workers, task counts, and why tasks are waiting.')
    .option('-w, --watch', 'Refresh every second')
    .addOption(
      new Option(
        '--check [level]',
        'Print one line and exit with a monitoring code: 0 OK, 1 warning, 2 critical, 3 unknown',
      )
        .choices(CHECK_LEVELS)
        .preset('warning')
        .conflicts('watch'),
    );
  withSettings(command)
    .addHelpText(
      'after',
      examples('reeve status', 'reeve status --watch', 'reeve status --check', 'reeve status --json | jq .tasks'),
    )
    .action((raw: RawStatus, self: Command) =>
      act(self, (context) => {
        if (raw.check !== undefined) return checkStatus(context, raw.check);
        return raw.watch === true ? watchStatus(context) : showStatus(context);
      }),
    );
}

async function readStatus(reeve: Reeve, context: Context): Promise<Status> {
  const { signal } = context;
  const { describeMissingStandby, findBlobProblems, readHistoryState } = await import('./read-history-state.ts');
  const { readOtherProcesses } = await import('./read-other-processes.ts');
  const { readBackups } = await import('./read-backups.ts');
  const { readOutboxStatuses } = await import('../outbox/status.ts');
  const { readCapacityProblems } = await import('./read-zookeeper.ts');
  const [overview, history, backups, outboxes, ensembleProblems, capacityProblems, otherProcesses] = await Promise.all([
    reeve.status({ signal }),
    readHistoryState(reeve, { signal }),
    readBackups(reeve, { signal }),
    readOutboxStatuses(reeve, { signal }),
    readCoordinatorProblems(context),
    readCapacityProblems(reeve, { signal }),
    readOtherProcesses(reeve, { signal }),
  ]);
  const coordinatorProblems = [...capacityProblems, ...ensembleProblems];
  const blobProblems = findBlobProblems(history);
  const missingStandby = describeMissingStandby(history);
  return {
    ...overview,
    ...(coordinatorProblems.length > 0 && { coordinatorProblems }),
    ...(blobProblems.length > 0 && { blobProblems }),
    ...(missingStandby && { missingStandby }),
    ...(otherProcesses.length > 0 && { otherProcesses }),
    ...(backups && { backups }),
    ...(outboxes.length > 0 && { outboxes }),
  };
}

async function showStatus(context: Context): Promise<ExitCode | undefined> {
  const { output } = context;
  const overview = await withReeve(context, (reeve) => readStatus(reeve, context));
  await output.show(overview, () => formatOverview(overview, output, Date.now()));
  return undefined;
}

async function watchStatus(context: Context): Promise<ExitCode> {
  const { output, signal } = context;
  return withReeve(context, async (reeve) => {
    while (!signal.aborted) {
      const overview = await readStatus(reeve, context);
      if (output.format === 'text') await output.clear();
      await output.show(overview, () => formatOverview(overview, output, Date.now()));
      await sleep(WATCH_PAUSE_MS, { signal }).catch(() => {});
    }
    return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
  });
}

/** Formats the cluster overview as text. */
export function formatOverview(overview: Status, output: Pick<Output, 'colors' | 'width'>, now: number): string {
  const { colors } = output;
  const { primary, masters, workers, slots, busySlots, reasons, oldestWaitingSince } = overview;
  const since = primary === undefined ? '' : `, epoch ${primary.epoch}, for ${ago(primary.since, now)}`;
  const sampled = overview.areReasonsSampled ? '~' : '';
  const oldest =
    oldestWaitingSince === undefined ? '' : colors.dim(`  oldest waiting ${sampled}${ago(oldestWaitingSince, now)}`);
  const failing = primary?.failing === undefined ? undefined : formatPrimaryFailure(primary.failing);
  const details = renderDetails(
    [
      ['primary', primary === undefined ? colors.red('none') : `${colors.green(primary.masterId)}${since}`],
      ['problem', failing],
      ['ensemble', overview.coordinatorProblems?.join('\n')],
      ['failing', truncateLines(overview.failingHandlers?.map(({ message }) => message) ?? [], 'handlers')],
      ['breakers', truncateLines(overview.openBreakers?.map(({ message }) => message) ?? [], 'breakers')],
      ['history', overview.missingStandby],
      ['version', truncateLines(overview.otherProcesses ?? [], 'processes')],
      ['blobs', overview.blobProblems?.flatMap(({ message, advice }) => [message, advice]).join('\n')],
      ['stranded', reasonLines(reasons.filter(isStranded), overview.counts === 'estimated' ? sampled : '')],
      ['backup', backupLines(overview, now)],
      ['outbox', outboxLines(overview)],
      ['events', subscriptionLines(overview)],
      ['masters', String(masters)],
      ['workers', `${workers}, ${busySlots} of ${count(slots, 'slot')} busy`],
      ['tasks', tasksLine(overview, output) + oldest],
      ['lost', lostLines(overview)],
      [
        'waiting',
        reasonLines(
          reasons.filter((reason) => !isStranded(reason)),
          sampled,
        ),
      ],
    ],
    output,
  );
  const queues = overview.queues.length === 0 ? [] : [renderTable(listQueueColumns(overview), overview.queues, output)];
  const { namespaces = [] } = overview;
  const leads = namespaces.length === 0 ? [] : [renderTable(leadColumns, namespaces, output)];
  return [details, ...queues, ...leads].join('\n\n');
}

const leadColumns = [
  { head: 'NAMESPACE', text: ({ name }: NamespaceLead) => name },
  { head: 'PRIMARY', text: ({ primary }: NamespaceLead) => primary ?? 'none' },
  { head: 'STANDBYS', text: ({ backups }: NamespaceLead) => backups.join(', ') || 'none' },
] as const;

function backupLines({ backups }: Status, now: number): string | undefined {
  const { lastSuccess: last, problems = [] } = backups ?? {};
  const success = last === undefined ? [] : [`${ago(last.at, now)} ago, by ${last.host} to ${last.destination}`];
  return [...success, ...problems.flatMap(({ message, advice }) => [message, advice])].join('\n') || undefined;
}

function subscriptionLines({ abandonedSubscriptions = [] }: Status): string | undefined {
  const lines = abandonedSubscriptions.map(describeAbandoned).map(({ message, advice }) => `${message}\n${advice}`);
  return truncateLines(lines, 'subscriptions');
}

function outboxLines({ outboxes = [] }: Status): string | undefined {
  const lines = outboxes.flatMap(({ name, relay, report, problems }) =>
    problems.length === 0
      ? `${name}: ${count(report?.waiting ?? 0, 'row')} waiting, relay ${relay}`
      : problems.map(({ message, advice }) => `${message}\n${advice}`),
  );
  return truncateLines(lines, 'outbox lines');
}

function lostLines({ lostWorkers = [] }: Overview): string | undefined {
  const lines = lostWorkers.map(({ workerId, tasks }) => `${workerId} (${count(tasks, 'task')})`);
  return truncateLines(lines, 'lost workers');
}

/** These get lines of their own, because the more frequent reasons would crowd them out. */
function isStranded({ code }: Overview['reasons'][number]): boolean {
  return STRANDED_CODES.has(code);
}

function reasonLines(reasons: Overview['reasons'], prefix = ''): string | undefined {
  const lines = reasons.map(({ tasks, message }) => `${prefix}${withThousands(tasks)} ×  ${message}`);
  return truncateLines(lines, 'reasons');
}

function truncateLines(lines: readonly string[], what: string): string | undefined {
  if (lines.length === 0) return undefined;
  const more = lines.length > LINES_MAX ? [`and ${lines.length - LINES_MAX} more ${what} (use --json to see all)`] : [];
  return [...lines.slice(0, LINES_MAX), ...more].join('\n');
}

function tasksLine({ tasks, counts }: Overview, { colors }: Pick<Output, 'colors'>): string {
  const states = Object.entries(tasks) as [TaskState, number][];
  const parts = states
    .filter(([, number]) => number > 0)
    .map(([state, number]) => {
      const near = counts === 'estimated' && state !== 'waiting' && state !== 'running' ? '~' : '';
      return `${near}${withThousands(number)} ${paintState(state, colors)(state)}`;
    });
  return parts.length === 0 ? 'none' : parts.join('  ');
}

function listQueueColumns({ counts }: Overview) {
  const near = counts === 'estimated' ? '~' : '';
  return [
    { head: 'QUEUE', text: ({ queue }: QueueSummary) => queue },
    { head: 'WAITING', text: ({ waiting }: QueueSummary) => near + withThousands(waiting), align: 'right' },
    { head: 'RUNNING', text: ({ running }: QueueSummary) => withThousands(running), align: 'right' },
  ] as const;
}
