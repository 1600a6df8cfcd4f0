import type { TaskPage } from '@reeve/console/answers';
import { parseTime } from '@reeve/console/moment';
import { useRef, useState } from 'preact/hooks';
import { PageButton } from '../components/buttons/page-button.tsx';
import { Button } from '../components/controls.tsx';
import { openDialog } from '../components/dialogs/dialog.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { SearchScope } from '../components/layout/search.tsx';
import { Completeness } from '../components/panels/completeness.tsx';
import { mayChange, TaskTable } from '../components/tables/task-table.tsx';
import { useSelection } from '../components/tables/use-selection.ts';
import { Copyable, Empty, Time } from '../components/text/text.tsx';
import { GoToTimeDialog } from '../components/time/go-to-time.tsx';
import { address, type Filter, filterFromQuery, tasksHref, toQuery } from '../data/address.ts';
import { FILTER_NAMES } from '../data/search-syntax.ts';
import { pushedOut, stabilizeRows } from '../data/stable-rows.ts';
import { useStore } from '../data/store.ts';
import { type Read, useQuery } from '../data/use-query.ts';
import { BulkActions } from '../task-list/bulk-actions.tsx';
import { Filters } from '../task-list/filters.tsx';
import { StatusTabs } from '../task-list/status-tabs.tsx';

const PAGE = 50;

/** Lists the tasks that match the filter in the URL. */
export function TasksPage() {
  const { query } = useStore(address);
  const filter = filterFromQuery(query);
  const before = query.get('before');
  const start = before === null ? undefined : parseTime(before, { now: Date.now(), clocks: 'utc' })?.from;
  const words = `${toQuery(filter)}`;
  const path = `/tasks?${words}&limit=${PAGE}${before ? `&before=${encodeURIComponent(before)}` : ''}`;
  const read = useQuery<TaskPage>(path);
  const { page, newer, show } = useStableRows(path, read);
  const selection = useSelection(path, page?.tasks);
  const hasTasks =
    page === undefined || page.tasks.some(mayChange) || (page.tasks.length > 0 && !!(page.next ?? before));
  return (
    <>
      <PageHeader title="Tasks">
        <PageButton href="/submit">Submit task</PageButton>
      </PageHeader>
      <StatusTabs filter={filter} />
      <div class="list-tools">
        <Filters filter={filter} />
        <BulkActions filter={filter} hasTasks={hasTasks} selection={selection} />
      </div>
      {read.is === 'ready' ? <Completeness of={read.data} /> : <Pending of={read} />}
      {newer > 0 && before === null && (
        <button type="button" class="newer" onClick={show} data-key="]">
          Show {newer >= PAGE ? `${PAGE}+` : newer} newer
        </button>
      )}
      {start !== undefined && (
        <p class="note">
          Submitted before <Time at={start} />
        </p>
      )}
      {page?.tasks.length === 0 && <EmptyPage filter={filter} before={before} next={page.next} />}
      {page !== undefined && page.tasks.length > 0 && (
        <TaskTable tasks={page.tasks} filter={filter} selection={selection} />
      )}
      <nav class="pager" aria-label="Pagination">
        <a class="button quiet" href={`/api/v1${tasksHref(filter)}`} target="_blank" rel="noreferrer">
          View as JSON
        </a>
        {before !== null && (
          <a class="button" href={tasksHref(filter)} data-key="]">
            ← Newest
          </a>
        )}
        {page?.next && (
          <a class="button" href={`${tasksHref(filter)}&before=${page.next}`} data-key="[">
            Older →
          </a>
        )}
        <Button data-key="t" onClick={() => openDialog(<GoToTimeDialog filter={filter} />)}>
          Go to time…
        </Button>
      </nav>
    </>
  );
}

/** Keeps the displayed rows in place while newer tasks arrive. */
function useStableRows(path: string, read: Read<TaskPage>) {
  const data = read.is === 'ready' ? read.data : undefined;
  const shown = useRef<{ path: string; page: TaskPage | undefined }>({ path: '', page: undefined });
  const [, rerender] = useState({});
  const before = data && shown.current.path === path ? shown.current.page : undefined;
  const ids = pushedOut(before, data).slice(0, PAGE);
  const others = useQuery<TaskPage>(ids.length === 0 ? undefined : `/tasks?id=${ids.join('&id=')}`);
  const still = stabilizeRows(before, data, others.is === 'ready' ? others.data.tasks : []);
  shown.current = { path, page: still.page };
  const show = () => {
    shown.current = { path, page: data };
    rerender({});
  };
  return { ...still, show };
}

interface EmptyPageProps {
  readonly filter: Filter;
  readonly before: string | null;
  readonly next: string | undefined;
}

/** History searches a limited number of tasks per page, so an empty page can have a next one. */
function EmptyPage({ filter, before, next }: EmptyPageProps) {
  if (next === undefined) return before === null ? <NoTasks filter={filter} /> : <Empty title="No older tasks" />;
  return (
    <Empty title="No match so far">
      <a class="button" href={`${tasksHref(filter)}&before=${next}`}>
        Search older tasks
      </a>
    </Empty>
  );
}

function NoTasks({ filter }: { readonly filter: Filter }) {
  const names = Object.keys(filter);
  const narrowest =
    names.find((name) => name.startsWith('tag.')) ?? FILTER_NAMES.findLast((name) => names.includes(name));
  const { rootsOnly, ...withChildren } = filter;
  const childrenLink = rootsOnly !== undefined && (
    <a class="button" href={tasksHref(withChildren)}>
      Include child tasks
    </a>
  );
  if (narrowest === undefined) {
    return (
      <Empty title="No tasks yet">
        <Copyable text="reeve submit -- echo hello" />
      </Empty>
    );
  }
  const { [narrowest]: value, ...rest } = filter;
  return (
    <Empty title="No tasks match this filter">
      {filter.search !== undefined && (
        <p>
          <SearchScope />
        </p>
      )}
      <a class="button" href={tasksHref(rest)}>
        Remove {narrowest}: {[value].flat().join(', ')}
      </a>{' '}
      {childrenLink}
    </Empty>
  );
}
