import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count, withThousands } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import type { ReleaseSummary } from '@reeve/sdk';
import type { CliCommand } from '../action.ts';

/** `reeve releases`. */
export function addReleases(program: CliCommand): void {
  program
    .command('releases')
    .summary('List releases and their pinned tasks')
    .description('List the releases that have workers or pinned tasks, and whether each is still needed.')
    .option(
      '--check <release>',
      'Exit with 0 if the workers of this release can stop, and with 1 if it is still needed',
    )
    .examples('reeve releases', 'reeve releases --check v41', 'reeve releases --json | jq .needed')
    .run((context, raw: { readonly check?: string }) => showReleases(context, raw.check));
}

async function showReleases(context: Context, checked: string | undefined): Promise<ExitCode> {
  const { output, signal } = context;
  const releases = await withReeve(context, (reeve) => reeve.releases({ signal }));
  if (checked !== undefined) {
    const summary = releases.find(({ release }) => release === checked) ?? { release: checked, ...UNUSED };
    await output.show(summary, () => formatVerdict(summary));
    return summary.needed ? EXIT_CODES.failed : EXIT_CODES.ok;
  }
  await showTable(output, releaseColumns(output), releases);
  if (releases.length === 0) output.note('No worker has a release. Name it with "reeve worker --release NAME".');
  return EXIT_CODES.ok;
}

const UNUSED = { workers: 0, pinnedOnlyWorkers: 0, pinnedTasks: 0, strandedTasks: 0, needed: false };

function formatVerdict({ release, workers, pinnedTasks, needed }: ReleaseSummary): string {
  if (pinnedTasks > 0) return `Release ${release} is needed by ${count(pinnedTasks, 'pinned task')}.`;
  if (needed) return `Release ${release} can still get pinned tasks. Restart its workers with --pinned-only first.`;
  return `Release ${release} is not needed: it has no pinned tasks${workers === 0 ? ' and no workers' : ''}.`;
}

function releaseColumns({ colors }: Output): readonly Column<ReleaseSummary>[] {
  return [
    { head: 'RELEASE', text: ({ release }) => release },
    { head: 'WORKERS', text: ({ workers }) => withThousands(workers), align: 'right' },
    { head: 'PINNED TASKS', text: ({ pinnedTasks }) => withThousands(pinnedTasks), align: 'right' },
    { head: 'STATE', text: formatState, paint: ({ strandedTasks }) => (strandedTasks > 0 ? colors.red : String) },
  ];
}

function formatState({ workers, pinnedOnlyWorkers, strandedTasks, needed }: ReleaseSummary): string {
  if (strandedTasks > 0) return `no worker for ${count(strandedTasks, 'task')}`;
  if (workers > pinnedOnlyWorkers) return 'takes new tasks';
  return needed ? 'needed by pinned tasks' : 'not needed';
}
