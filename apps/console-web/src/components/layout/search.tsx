import type { TaskPage } from '@reeve/console/answers';
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { address, navigate, tasksHref, toQuery } from '../../data/address.ts';
import { request } from '../../data/api.ts';
import { parseSearch } from '../../data/search-syntax.ts';
import { shortId } from '../text/task-name.ts';
import { toTypedFilter } from '../time/typed-time.ts';

/** Matches a task id anywhere in a string. */
export const TASK_ID_PATTERN = /[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}/i;

/** Searches tasks. See `search-syntax.ts`. */
export function Search() {
  const [notice, setNotice] = useState<ComponentChildren>('');
  useEffect(() => address.follow(() => setNotice('')), []);
  const find = async (event: SubmitEvent) => {
    event.preventDefault();
    const input = (event.currentTarget as HTMLFormElement).elements.namedItem('find') as HTMLInputElement;
    const typed = input.value;
    const text = typed.trim();
    const href = text === '' ? '/tasks' : await search(text);
    // The user kept typing, so this result is stale.
    if (input.value !== typed) return;
    setNotice(
      href === undefined ? (
        <>
          No results for "{text}". <SearchScope />
        </>
      ) : (
        ''
      ),
    );
    if (href === undefined) return;
    input.value = '';
    input.blur();
    navigate(href);
  };
  return (
    <search>
      <form onSubmit={(event) => void find(event).catch((error: unknown) => setNotice((error as Error).message))}>
        <input
          id="find"
          name="find"
          type="search"
          placeholder="Search: id, name, tag"
          aria-label="Search by task id, handler, queue, schedule, tag or payload"
          aria-describedby="found"
          autocomplete="off"
          spellcheck={false}
        />
        <span id="found" role="status" class="search-status">
          {notice}
        </span>
      </form>
    </search>
  );
}

export function SearchScope() {
  return (
    <>
      Error messages are not searched: see <a href="/failures">Failures by cause</a>.
    </>
  );
}

/** Returns the page of the first task id in the text. */
export function findTaskHref(text: string): string | undefined {
  const [id] = TASK_ID_PATTERN.exec(text) ?? [];
  return id && `/tasks/${id.toLowerCase()}`;
}

/** Returns the page of the task whose id was typed, or else the list. Asks the list, because it includes archived tasks. */
async function search(text: string): Promise<string | undefined> {
  const conditions = parseSearch(text);
  const isOneWord = conditions[0]?.[0] === 'search' && !/\s/.test(text);
  const [id] = (isOneWord && TASK_ID_PATTERN.exec(text)) || [];
  if (id !== undefined) {
    const { tasks, incomplete, reading } = await request<TaskPage>(`/tasks?id=${id}`);
    // Otherwise the id may be that of an order in a payload.
    if (tasks.length > 0 || (incomplete ?? reading) !== undefined) return findTaskHref(id);
  }
  const filter = toTypedFilter(conditions);
  const page = await request<TaskPage>(`/tasks?${toQuery(filter)}&limit=2`);
  const [first, second] = page.tasks;
  if (first && !second && shortId(first.taskId) === text.toLowerCase()) return `/tasks/${first.taskId}`;
  // The list says what could not be searched, and offers to continue.
  const isPartial =
    (page.next ?? page.incomplete ?? page.reading ?? page.searchedSince ?? page.completeTo) !== undefined;
  // The chips of the list show how conditions were read.
  return first || isPartial || conditions.some(([name]) => name !== 'search') ? tasksHref(filter) : undefined;
}
