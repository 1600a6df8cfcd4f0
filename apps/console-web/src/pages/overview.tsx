import type { Overview, Problem, QueueSummary, TaskGroups } from '@reeve/console/answers';
import { PageButton } from '../components/buttons/page-button.tsx';
import { PauseButton } from '../components/buttons/queue-buttons.tsx';
import { RetryOfferButton } from '../components/buttons/retry-offer-button.tsx';
import { ChartsSection, useRange, useStatistics } from '../components/charts/statistics.tsx';
import { Button } from '../components/controls.tsx';
import { Section } from '../components/layout/section.tsx';
import { Completeness } from '../components/panels/completeness.tsx';
import { QUEUE_COLUMNS } from '../components/tables/queue-table.tsx';
import { type Column, Rows } from '../components/tables/rows.tsx';
import { countText, numberText, rateText } from '../components/text/format.ts';
import { Icon } from '../components/text/icon.tsx';
import { Copyable, Empty, Loading, Time } from '../components/text/text.tsx';
import { Explanation } from '../components/text/text-with-tasks.tsx';
import { type Filter, tasksHref, toQuery } from '../data/address.ts';
import { canDismiss, type DismissedProblems, isDismissed, withoutResolved } from '../data/dismissed-problems.ts';
import { overview } from '../data/live.ts';
import { listQueues, narrowToOperable } from '../data/operable.ts';
import { findLimit, may } from '../data/session.ts';
import { persistentStore, useStore } from '../data/store.ts';
import { useQuery } from '../data/use-query.ts';
import { useRetryOffer } from '../data/use-retry-offer.ts';

const QUEUES_SHOWN = 20;

/** Dismissed problems, as JSON because local storage holds only strings. */
const dismissed = persistentStore<string>('aside', '{}');
overview.follow(() => {
  const before = JSON.parse(dismissed.value) as DismissedProblems;
  const left = overview.value === undefined ? before : withoutResolved(before, overview.value);
  if (left !== before) dismissed.set(JSON.stringify(left));
});

/** Current problems, cluster health, throughput and queues. */
export function OverviewPage() {
  const now = useStore(overview);
  const hidden = JSON.parse(useStore(dismissed)) as DismissedProblems;
  if (now === undefined) return <Loading />;
  const open = now.problems.filter((problem) => !isDismissed(hidden, problem));
  const tasks = Object.values(now.tasks).reduce((sum, count) => sum + count, 0);
  return (
    <>
      <h1>{open.length === 0 && now.problems.length > 0 ? 'No new problems' : formatHeadline(open.length)}</h1>
      {open.length > 0 && (
        <ul class="problems">
          {open.map((problem) => (
            <ProblemLine key={problem.key} problem={problem} />
          ))}
        </ul>
      )}
      {now.away === undefined && <ClusterSummary now={now} isHealthy={now.problems.length === 0} />}
      {now.problems.length > open.length && (
        <p class="aside">
          {countText(now.problems.length - open.length, 'problem')} dismissed.{' '}
          <Button class="quiet" onClick={() => dismissed.set('{}')}>
            Show
          </Button>
        </p>
      )}
      {tasks === 0 ? <FirstSteps /> : <Activity />}
      <Completeness of={{ completeTo: now.completeTo }} />
      <Queues queues={now.queues} />
    </>
  );
}

export function formatHeadline(problems: number): string {
  if (problems === 0) return 'No problems';
  return `${countText(problems, 'problem')} ${problems === 1 ? 'needs' : 'need'} attention`;
}

function ProblemLine({ problem }: { readonly problem: Problem }) {
  const { severity, message, since, advice, filter, retry, page, tasks = 0 } = problem;
  const dismiss = () => dismissed.set(JSON.stringify({ ...JSON.parse(dismissed.value), [problem.key]: tasks }));
  return (
    <li class={severity}>
      <span class="sign">
        <Icon name={severity === 'error' ? 'failed' : 'warning'} />
      </span>
      <div class="summary">
        <p>
          <Explanation text={message} />
        </p>
        <p class="detail">
          {since !== undefined && (
            <>
              Since <Time at={since} />
            </>
          )}
          {advice !== undefined && <Explanation text={`${since === undefined ? '' : '. '}${advice}`} />}
        </p>
      </div>
      <div class="row-actions">
        {filter && (
          <a class="button row-link" href={tasksHref(filter)} aria-label={`View tasks: ${message}`}>
            View tasks
          </a>
        )}
        {filter && page && (
          <a class="button" href={page} aria-label={`${pageName(page)}: ${message}`}>
            {pageName(page)}
          </a>
        )}
        {!filter && page && (
          <a class="button row-link" href={page} aria-label={`View details: ${message}`}>
            View details
          </a>
        )}
        {retry && filter && may('operate', listQueues(filter as Filter)) && (
          <RetryButton filter={filter as Filter} tasks={tasks} message={message} />
        )}
        {canDismiss(problem) && (
          <Button class="quiet" onClick={dismiss} aria-label={`Dismiss: ${message}`}>
            Dismiss
          </Button>
        )}
      </div>
    </li>
  );
}

interface RetryProps {
  readonly filter: Filter;
  readonly tasks: number;
  readonly message: string;
}

/** Counts only the tasks that the user may retry. */
function RetryButton({ filter, tasks: all, message }: RetryProps) {
  const isLimited = findLimit('operate') !== undefined;
  const path = `/tasks/groups?by=queue&${toQuery(narrowToOperable(filter))}`;
  const read = useQuery<TaskGroups>(isLimited ? path : undefined);
  const groups = read.is === 'ready' ? read.data.groups : [];
  const tasks = isLimited ? groups.reduce((sum, group) => sum + group.tasks, 0) : all;
  const offer = useRetryOffer(filter, tasks);
  return <RetryOfferButton filter={filter} offer={offer} subject={message} />;
}

/** Derives a page's name from its path: /machines is "Machines". */
function pageName(page: string): string {
  return page.lastIndexOf('/') > 0 ? 'View details' : `${page.charAt(1).toUpperCase()}${page.slice(2)}`;
}

/** Summarizes the cluster in one line. */
function ClusterSummary({ now, isHealthy }: { readonly now: Overview; readonly isHealthy: boolean }) {
  const { primary, workers, masters, slots, busySlots, coordinators } = now;
  const backups = masters - (primary === undefined ? 0 : 1);
  return (
    <p class="cluster-summary">
      {isHealthy && (
        <span class="healthy">
          <Icon name="succeeded" /> Cluster healthy.{' '}
        </span>
      )}
      {primary === undefined ? 'No primary master' : `Primary: ${primary.masterId}`}
      {backups > 0 && ` (${numberText(backups)} on standby)`}. {countText(workers, 'worker')}, {numberText(busySlots)}{' '}
      of {countText(slots, 'slot')} busy.
      {coordinators?.status === 'whole' && ` ${countText(coordinators.known, 'coordinator')} online.`}
    </p>
  );
}

function Activity() {
  return (
    <ChartsSection statistics={useStatistics({})} show={['throughput', 'failures', 'backlog']}>
      <a href={`/charts?range=${encodeURIComponent(useRange())}`}>All charts</a>
    </ChartsSection>
  );
}

const COLUMNS: readonly Column<QueueSummary>[] = [
  ...QUEUE_COLUMNS,
  {
    head: 'Submitted/s',
    is: 'number',
    cell: ({ submittedPerSecond }) => rateText(submittedPerSecond),
  },
  {
    head: 'Succeeded/s',
    is: 'number',
    cell: ({ succeededPerSecond }) => rateText(succeededPerSecond),
  },
  { head: 'Failed/s', is: 'number', cell: ({ failedPerSecond }) => rateText(failedPerSecond) },
  { head: 'Actions', is: 'actions', cell: (queue) => <PauseButton queue={queue} /> },
];

function Queues({ queues }: { readonly queues: readonly QueueSummary[] }) {
  const isActive = ({ waiting, running, paused }: QueueSummary) => waiting + running > 0 || paused !== undefined;
  // Active queues take the available rows first, but keep their order, so that rows do not jump around.
  const chosen = new Set(queues.toSorted((a, b) => Number(isActive(b)) - Number(isActive(a))).slice(0, QUEUES_SHOWN));
  const shown = queues.filter((queue) => chosen.has(queue));
  if (shown.length === 0) return null;
  return (
    <Section title="Queues">
      <Rows columns={COLUMNS} rows={shown} keyOf={({ queue }) => queue} />
      {queues.length > shown.length && (
        <p class="detail">
          <a href="/queues">{numberText(queues.length - shown.length)} more</a>
        </p>
      )}
    </Section>
  );
}

function FirstSteps() {
  return (
    <Empty title="No tasks yet">
      <p>Submit your first task from a terminal:</p>
      <Copyable text="reeve submit -- echo hello" />
      <p>
        <PageButton href="/submit">Submit task</PageButton>
      </p>
    </Empty>
  );
}
