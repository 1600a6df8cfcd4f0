import { sleep } from '@reeve/base/timers';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { renderDetails } from '@reeve/command/output/details';
import { ago, count, paintState, withThousands } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { Column } from '@reeve/command/output/table';
import { renderTable } from '@reeve/command/output/table';
import type { NamespaceLead, Overview, QueueSummary, Reeve, TaskState } from '@reeve/sdk';
import { Option } from 'commander';
import type { CliCommand } from '../action.ts';
import type { CheckLevel } from './check-status.ts';
import type { Status } from './read-status.ts';

const WATCH_PAUSE_MS = 1_000;
/** Maximum number of waiting reasons or outboxes to print. */
const LINES_MAX = 10;
const SAMPLED_QUEUES = 'The queues come from a sample, so small ones can be missing.';

interface RawStatus {
  readonly watch?: true;
  readonly check?: CheckLevel;
}

export function addStatus(program: CliCommand): void {
  program
    .command('status')
    .summary('Show cluster status')
    .description('Show the primary master, workers, problems, task counts, and why tasks are waiting.')
    .option('-w, --watch', 'Refresh every second')
    .addOption(
      new Option(
        '--check [level]',
        'Print one line and exit with a monitoring code: 0 OK, 1 warning, 2 critical, 3 unknown',
      )
        .choices(['warning', 'critical'] satisfies CheckLevel[])
        .preset('warning')
        .conflicts('watch'),
    )
    .examples('reeve status', 'reeve status --watch', 'reeve status --check', 'reeve status --json | jq .tasks')
    .run(async (context, raw: RawStatus) => {
      if (raw.check !== undefined) return (await import('./check-status.ts')).checkStatus(context, raw.check);
      return raw.watch === true ? watchStatus(context) : showStatus(context);
    });
}

async function readShownStatus(reeve: Reeve, { settings, signal, output }: Context) {
  const [{ readEnsemble, readStatus }, { summarizeProblems }] = await Promise.all([
    import('./read-status.ts'),
    import('@reeve/console/problems'),
  ]);
  const status = await readStatus(reeve, { settings, signal, ensemble: readEnsemble(settings) });
  const problems = summarizeProblems(status.problems, { isSampled: status.areReasonsSampled === true });
  return { status, text: formatOverview({ ...status, problems }, output, Date.now()) };
}

async function showStatus(context: Context): Promise<ExitCode | undefined> {
  const { output } = context;
  const { status, text } = await withReeve(context, (reeve) => readShownStatus(reeve, context));
  await output.show(status, () => text);
  return undefined;
}

async function watchStatus(context: Context): Promise<ExitCode> {
  const { output, signal } = context;
  return withReeve(context, async (reeve) => {
    while (!signal.aborted) {
      const { status, text } = await readShownStatus(reeve, context);
      if (output.format === 'text') await output.clear();
      await output.show(status, () => text);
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
  const details = renderDetails(
    [
      ['primary', primary === undefined ? colors.red('none') : `${colors.green(primary.masterId)}${since}`],
      ['problems', problemLines(overview, output)],
      ['backup', backupLine(overview, now)],
      ['outbox', outboxLines(overview)],
      ['masters', String(masters)],
      ['workers', `${workers}, ${busySlots} of ${count(slots, 'slot')} busy`],
      ['tasks', tasksLine(overview, output) + oldest],
      ['waiting', reasonLines(reasons, sampled)],
    ],
    output,
  );
  const queues = overview.queues.length === 0 ? [] : [renderTable(listQueueColumns(overview), overview.queues, output)];
  const { namespaces = [] } = overview;
  const leads = namespaces.length === 0 ? [] : [renderTable(leadColumns, namespaces, output)];
  const caveat = overview.counts === 'estimated' && overview.areReasonsSampled ? [colors.dim(SAMPLED_QUEUES)] : [];
  return [details, ...queues, ...caveat, ...leads].join('\n\n');
}

const leadColumns: readonly Column<NamespaceLead>[] = [
  { head: 'NAMESPACE', text: ({ name }) => name },
  { head: 'PRIMARY', text: ({ primary }) => primary ?? 'none' },
  { head: 'STANDBYS', text: ({ backups }) => backups.join(', ') || 'none' },
];

function problemLines({ problems }: Status, { colors }: Pick<Output, 'colors'>): string | undefined {
  const lines = problems.flatMap(({ severity, message, advice }) => [
    (severity === 'error' ? colors.red : colors.yellow)(message),
    ...(advice === undefined ? [] : [`  ${advice}`]),
  ]);
  return lines.join('\n') || undefined;
}

function backupLine({ backups }: Status, now: number): string | undefined {
  const last = backups?.lastSuccess;
  return last && `${ago(last.at, now)} ago, by ${last.host} to ${last.destination}`;
}

function outboxLines({ outboxes = [] }: Status): string | undefined {
  const lines = outboxes.flatMap(({ name, relay, report, problems }) =>
    problems.length === 0 ? `${name}: ${count(report?.waiting ?? 0, 'row')} waiting, relay ${relay}` : [],
  );
  return truncateLines(lines, 'outboxes');
}

function reasonLines(reasons: Overview['reasons'], prefix: string): string | undefined {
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
