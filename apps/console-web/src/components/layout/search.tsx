import type { TaskGroups, TaskPage } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { type Filter, isFilterName, navigate, tasksHref, toQuery } from '../../data/address.ts';
import { request } from '../../data/api.ts';
import { may } from '../../data/session.ts';
import { normalizeFilterValue } from '../time/typed-time.ts';

/** Matches a task id anywhere in a string. */
export const TASK_ID_PATTERN = /[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}/i;
const SEARCHED_FIELDS = ['handler', 'queue', 'schedule', 'command', 'host', 'worker'] as const;
/** Archived tasks and tenants are found only by their exact names. */
const EXACT_FIELDS = ['handler', 'queue', 'schedule', 'fairnessKey'] as const;

/** Searches by task id, filter expression, name or payload text. */
export function Search() {
  const [notice, setNotice] = useState('');
  const find = async (event: SubmitEvent) => {
    event.preventDefault();
    const input = (event.currentTarget as HTMLFormElement).elements.namedItem('find') as HTMLInputElement;
    const typed = input.value;
    const text = typed.trim();
    const href = text === '' ? '/tasks' : await search(text);
    // The user kept typing, so this result is stale.
    if (input.value !== typed) return;
    setNotice(href === undefined ? `No results for "${text}"` : '');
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
          aria-label="Search by task id, handler, queue, schedule, worker, tag or payload"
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

/** Returns the page of the first task id in the text. */
export function findTaskHref(text: string): string | undefined {
  const [id] = TASK_ID_PATTERN.exec(text) ?? [];
  return id && `/tasks/${id.toLowerCase()}`;
}

async function search(text: string): Promise<string | undefined> {
  const task = findTaskHref(text);
  if (task !== undefined) return task;
  const filter = parseFilter(text);
  if (filter !== undefined && Object.keys(filter).every(isFilterName)) return tasksHref(filter);
  // Treat unknown field names as tags.
  const withTags = filter && mapNames(filter, (name) => (isFilterName(name) ? name : `tag.${name}`));
  const tagged = withTags === undefined ? [] : [await probe(withTags)];
  if (tagged[0]?.matches === 'some') return tagged[0].href;
  for (const name of SEARCHED_FIELDS) {
    const { groups } = await request<TaskGroups>(`/tasks/groups?by=${name}`);
    const values = groups.map((group) => group[name]).filter((value) => value !== undefined);
    const exact = values.filter((value) => value === text);
    const found = exact.length > 0 ? exact : values.filter((value) => value.toLowerCase().includes(text.toLowerCase()));
    if (found.length > 0) return tasksHref({ [name]: found.slice(0, 20) });
  }
  const names = [...(may('payloads', 'any') ? ['text'] : []), ...EXACT_FIELDS];
  const probes = [...tagged, ...(await Promise.all(names.map((name) => probe({ [name]: text }))))];
  // The list says what could not be searched, and offers to continue.
  return (probes.findLast(({ matches }) => matches === 'some') ?? probes.find(({ matches }) => matches === 'unknown'))
    ?.href;
}

/** Parses a filter expression such as `state:failed customer=42`. */
function parseFilter(text: string): Filter | undefined {
  const parts = text.split(/\s+/).map((word) => /^([^:=]+)[:=](.+)$/.exec(word));
  if (parts.some((part) => part === null)) return undefined;
  return Object.fromEntries(parts.map((part) => [part?.[1], normalizeFilterValue(part?.[1] ?? '', part?.[2] ?? '')]));
}

function mapNames(filter: Filter, nameOf: (name: string) => string): Filter {
  return Object.fromEntries(Object.entries(filter).map(([name, value]) => [nameOf(name), value]));
}

/** Asks the list, because it includes archived tasks. */
async function probe(
  filter: Filter,
): Promise<{ readonly href: string; readonly matches: 'some' | 'none' | 'unknown' }> {
  const page = await request<TaskPage>(`/tasks?${toQuery(filter)}&limit=1`);
  const isComplete =
    (page.next ?? page.incomplete ?? page.reading ?? page.searchedSince ?? page.completeTo) === undefined;
  return { href: tasksHref(filter), matches: page.tasks.length > 0 ? 'some' : isComplete ? 'none' : 'unknown' };
}
