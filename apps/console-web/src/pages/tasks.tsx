import type { TaskGroups, TaskPage } from '@reeve/console/answers';
import { parseTime } from '@reeve/console/moment';
import { useRef, useState } from 'preact/hooks';
import { pendingChange } from '../components/change-dialog.tsx';
import { Completeness } from '../components/completeness.tsx';
import { countText } from '../components/format.ts';
import { GoToTime } from '../components/go-to-time.tsx';
import { GuardedButton } from '../components/guarded-button.tsx';
import { TaskTable } from '../components/task-table.tsx';
import { Copyable, Count, Empty, Loading, Time } from '../components/text.tsx';
import { normalizeFilterValue } from '../components/typed-time.ts';
import { address, FILTER_NAMES, type Filter, filterFromQuery, navigate, tasksHref, toQuery } from '../data/address.ts';
import { post } from '../data/api.ts';
import { pushedOut, stabilizeRows } from '../data/stable-rows.ts';
import { useStore } from '../data/store.ts';
import { useQuery } from '../data/use-query.ts';

const PAGE = 50;
const TAG = 'tag';
const STATES = ['waiting', 'running', 'succeeded', 'failed', 'cancelled', 'lost', 'expired'];

/** Lists the tasks that match the filter in the URL. */
export function TasksPage() {
  const { query } = useStore(address);
  const filter = filterFromQuery(query);
  const before = query.get('before');
  const start = before === null ? undefined : parseTime(before, { now: Date.now(), clocks: 'utc' })?.from;
  const words = `${toQuery(filter)}`;
  const path = `/tasks?${words}&limit=${PAGE}${before ? `&before=${encodeURIComponent(before)}` : ''}`;
  const { data, loadError, reload } = useQuery<TaskPage>(path);
  const { data: groups } = useQuery<TaskGroups>(`/tasks/groups?by=state&${words}`);
  const { page, newer, show } = useStableRows(path, data);
  const { selected, toggle, clearSelection } = useSelection(path);
  return (
    <>
      <h1>
        Tasks{' '}
        {groups && (
          <span class="count">
            <Count of={groups.tasks} />
          </span>
        )}
      </h1>
      <Filters filter={filter} />
      {loadError && data === undefined && <p class="error-text">{loadError.message}</p>}
      <Actions
        filter={filter}
        selected={selected}
        onDone={() => {
          clearSelection();
          reload();
        }}
      />
      {data && <Completeness of={data} />}
      {page === undefined && !loadError && <Loading />}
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
      {page?.tasks.length === 0 && (before === null ? <NoTasks filter={filter} /> : <Empty title="No older tasks" />)}
      {page !== undefined && page.tasks.length > 0 && (
        <TaskTable tasks={page.tasks} filter={filter} selected={selected} onSelect={toggle} />
      )}
      <nav class="pager" aria-label="Pagination">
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
        <GoToTime filter={filter} />
      </nav>
    </>
  );
}

const NONE: ReadonlySet<string> = new Set();

/** Tracks the selected tasks. The selection is cleared when the list changes. */
function useSelection(path: string) {
  const [selection, setSelection] = useState({ path, ids: NONE });
  const on = (now: typeof selection) => (now.path === path ? now.ids : NONE);
  const toggle = (taskId: string) =>
    setSelection((now) => {
      const ids = on(now);
      return { path, ids: ids.has(taskId) ? without(ids, taskId) : new Set([...ids, taskId]) };
    });
  return { selected: on(selection), toggle, clearSelection: () => setSelection({ path, ids: NONE }) };
}

/** Keeps the displayed rows in place while newer tasks arrive. */
function useStableRows(path: string, data: TaskPage | undefined) {
  const shown = useRef<{ path: string; page: TaskPage | undefined }>({ path: '', page: undefined });
  const [, rerender] = useState({});
  const before = shown.current.path === path ? shown.current.page : undefined;
  const ids = pushedOut(before, data).slice(0, PAGE);
  const { data: others } = useQuery<TaskPage>(ids.length === 0 ? undefined : `/tasks?id=${ids.join('&id=')}`);
  const still = stabilizeRows(before, data, others?.tasks);
  shown.current = { path, page: still.page };
  const show = () => {
    shown.current = { path, page: data };
    rerender({});
  };
  return { ...still, show };
}

function Filters({ filter }: { readonly filter: Filter }) {
  const all = Object.entries(filter).flatMap(([name, values]) =>
    [values].flat().map((value) => [name, value] as const),
  );
  const drop = (name: string, value: string) => {
    const left = all.filter((one) => one[0] !== name || one[1] !== value);
    const query = new URLSearchParams(left.map(([key, one]) => [key, one]));
    return `/tasks?${query}`;
  };
  const add = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const query = toQuery(filter);
    const value = String(form.get('value')).trim();
    query.append(...toQueryParameter(String(form.get('name')), value));
    if (value !== '') navigate(`/tasks?${query}`);
  };
  return (
    <div class="filters">
      {all.length > 0 && (
        <ul aria-label="Filter">
          {all.map(([name, value]) => (
            <li key={`${name} ${value}`}>
              <a class="chip" href={drop(name, value)} aria-label={`${name}: ${value}. Remove filter`}>
                <span>{name}</span> {value} <span aria-hidden="true">×</span>
              </a>
            </li>
          ))}
        </ul>
      )}
      {!('state' in filter) && (
        <ul aria-label="States" class="states">
          {STATES.map((state) => (
            <li key={state}>
              <a href={tasksHref({ ...filter, state })}>{state}</a>
            </li>
          ))}
        </ul>
      )}
      <details>
        <summary>+ Add filter</summary>
        <form onSubmit={add}>
          <select name="name" aria-label="Filter field">
            {[...FILTER_NAMES, TAG].map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
          <input
            name="value"
            aria-label="Filter value, for example 2h for a time or customer=42 for a tag"
            placeholder="value, 2h, customer=42"
            autocomplete="off"
          />
          <button type="submit" class="secondary">
            Add
          </button>
        </form>
      </details>
    </div>
  );
}

/** Converts form input to a query parameter. A tag is typed as `customer=42`. */
function toQueryParameter(name: string, value: string): [string, string] {
  const at = value.indexOf('=');
  return name === TAG && at > 0
    ? [`tag.${value.slice(0, at)}`, value.slice(at + 1)]
    : [name, normalizeFilterValue(name, value)];
}

interface ActionsProps {
  readonly filter: Filter;
  readonly selected: ReadonlySet<string>;
  readonly onDone: () => void;
}

/** Bulk actions on the selected tasks, or on all matching tasks when none is selected. */
function Actions({ filter, selected, onDone }: ActionsProps) {
  const [notice, setNotice] = useState('');
  const each = async (what: 'retry' | 'cancel') => {
    const results = await Promise.allSettled([...selected].map((taskId) => post(`/tasks/${taskId}/${what}`)));
    const skipped = results.filter(({ status }) => status === 'rejected').length;
    const done = results.length - skipped;
    const summary = `${what === 'retry' ? 'Retried' : 'Cancelled'} ${countText(done, 'task')}.`;
    const failure = results.find((result) => result.status === 'rejected')?.reason as Error | undefined;
    setNotice(failure === undefined ? summary : `${summary} ${skipped} skipped: ${failure.message}`);
    onDone();
  };
  const change = (what: 'retry' | 'cancel') =>
    selected.size > 0 ? void each(what) : pendingChange.set({ do: what, filter });
  const which = selected.size > 0 ? ` ${selected.size} selected` : ' all…';
  const acts = selected.size > 0 ? 'immediately' : undefined;
  return (
    <div class="bar">
      <GuardedButton onClick={() => change('retry')} data-key="r" data-acts={acts}>
        Retry{which}
      </GuardedButton>
      <GuardedButton onClick={() => change('cancel')} data-key="c" data-acts={acts}>
        Cancel{which}
      </GuardedButton>
      {selected.size === 0 && (
        <>
          <GuardedButton onClick={() => pendingChange.set({ do: 'move', filter })}>Move all…</GuardedButton>
          <GuardedButton onClick={() => pendingChange.set({ do: 'delete', filter })}>Delete all…</GuardedButton>
        </>
      )}
      <a class="button quiet" href={`/api/v1${tasksHref(filter)}`} target="_blank" rel="noreferrer">
        JSON
      </a>
      <span role="status">{notice}</span>
    </div>
  );
}

function NoTasks({ filter }: { readonly filter: Filter }) {
  const names = Object.keys(filter);
  const narrowest =
    names.find((name) => name.startsWith('tag.')) ?? FILTER_NAMES.findLast((name) => names.includes(name));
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
      <a class="button" href={tasksHref(rest)}>
        Remove {narrowest}: {[value].flat().join(', ')}
      </a>
    </Empty>
  );
}

function without(selected: ReadonlySet<string>, taskId: string): ReadonlySet<string> {
  return new Set([...selected].filter((one) => one !== taskId));
}
