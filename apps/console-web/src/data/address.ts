import { FILTER_NAMES } from './search-syntax.ts';
import { Store } from './store.ts';

/** The current URL, which holds all view state so that it can be shared. */
export interface Address {
  readonly path: string;
  readonly query: URLSearchParams;
}

export const address = new Store<Address>(read());

function read(): Address {
  return { path: location.pathname, query: new URLSearchParams(location.search) };
}

/** Navigates within the console. */
export function navigate(href: string, how: 'push' | 'replace' = 'push'): void {
  if (how === 'push') history.pushState(null, '', href);
  else history.replaceState(null, '', href);
  address.set(read());
  if (how === 'push') scrollTo(0, 0);
}

/** Changes one parameter of the current URL. An empty value removes it. */
export function setQueryParameter(name: string, value: string): void {
  const query = new URLSearchParams(address.value.query);
  if (value === '') query.delete(name);
  else query.set(name, value);
  navigate(`${address.value.path}?${query}`, 'replace');
}

/** Handles internal links without a page load. */
export function followLinks(): void {
  addEventListener('popstate', () => address.set(read()));
  document.addEventListener('click', (event) => {
    const isPlain = event.button === 0 && !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.altKey;
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    if (!isPlain || event.defaultPrevented || link === null || link.origin !== location.origin || link.target !== '')
      return;
    // Leave fragment links to the browser, which moves the focus.
    if (link.hash !== '') return;
    event.preventDefault();
    navigate(link.pathname + link.search);
  });
}

/** A task filter in the format of API request bodies. */
export type Filter = Readonly<Record<string, string | readonly string[]>>;

/**
 * Whether a name is a filter field or a tag such as `tag.customer`. A bare `tag` passes so that the API can explain the
 * error.
 */
export function isFilterName(name: string): boolean {
  return name === 'rootsOnly' || FILTER_NAMES.some((one) => one === name) || /^tag(\..|$)/.test(name);
}

/**
 * Without any filter, the list has root tasks only. A link with a filter comes from a count, such as that of a handler's
 * failures, so it includes children unless it says otherwise.
 */
export function filterFromQuery(query: URLSearchParams): Filter {
  const names = new Set([...FILTER_NAMES, ...query.keys()].filter((name) => query.has(name) && isFilterName(name)));
  if (names.size === 0) return { rootsOnly: 'true' };
  if (query.get('rootsOnly') === 'false') names.delete('rootsOnly');
  const given = [...names].map((name) => [name, query.getAll(name)] as const);
  return Object.fromEntries(given.map(([name, values]) => [name, values.length === 1 ? (values[0] ?? '') : values]));
}

export function toQuery(filter: Filter): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, values] of Object.entries(filter)) for (const value of [values].flat()) query.append(name, value);
  return query;
}

/** Returns the URL of the task list for a filter. */
export function tasksHref(filter: Filter): string {
  return `/tasks?${toQuery(Object.keys(filter).length === 0 ? { rootsOnly: 'false' } : filter)}`;
}
