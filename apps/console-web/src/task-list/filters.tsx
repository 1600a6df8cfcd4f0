import { useState } from 'preact/hooks';
import { Select, toSubmitHandler } from '../components/controls.tsx';
import { toTypedFilter } from '../components/time/typed-time.ts';
import { type Filter, navigate, tasksHref } from '../data/address.ts';
import { FILTER_NAMES } from '../data/search-syntax.ts';
import { may } from '../data/session.ts';
import { currentTab } from './status-tabs.tsx';

/** The filter's conditions as removable chips, and a form that adds one. */
export function Filters({ filter }: { readonly filter: Filter }) {
  const [problem, setProblem] = useState('');
  const all = Object.entries(filter).flatMap(([name, values]) =>
    [values].flat().map((value) => [name, value] as const),
  );
  // The current tab and the checkbox already show their conditions.
  const shown = ['rootsOnly', ...(currentTab(filter) === undefined ? [] : ['state', 'phase'])];
  const chips = all.filter(([name]) => !shown.includes(name));
  const { rootsOnly, ...others } = filter;
  const drop = (name: string, value: string) => {
    const left = all.filter((one) => one[0] !== name || one[1] !== value);
    const query = new URLSearchParams(left.map(([key, one]) => [key, one]));
    return left.length === 0 ? tasksHref({}) : `/tasks?${query}`;
  };
  const add = toSubmitHandler(({ text }) => {
    const [name, value] = [text('name'), text('value')];
    const kept = all.filter((one) => one[0] !== 'rootsOnly' || name !== 'parent');
    try {
      if (value !== '') navigate(tasksHref(toTypedFilter([...kept, [name, value]])));
      setProblem('');
    } catch (error) {
      setProblem((error as Error).message);
    }
  });
  return (
    <div class="filters">
      {others.parent === undefined && (
        <label>
          <input
            type="checkbox"
            checked={rootsOnly === undefined}
            onChange={() => navigate(tasksHref(rootsOnly === undefined ? { ...others, rootsOnly: 'true' } : others))}
          />{' '}
          Show child tasks
        </label>
      )}
      {chips.length > 0 && (
        <ul aria-label="Filter">
          {chips.map(([name, value]) => (
            <li key={`${name} ${value}`}>
              <a class="chip" href={drop(name, value)} aria-label={`${name}: ${value}. Remove filter`}>
                <span>{name}</span> {value} <span aria-hidden="true">×</span>
              </a>
            </li>
          ))}
        </ul>
      )}
      <details>
        <summary>+ Add filter</summary>
        <form onSubmit={add}>
          <Select
            name="name"
            aria-label="Filter field"
            options={[...FILTER_NAMES, 'tag'].filter((name) => name !== 'text' || may('payloads', 'any'))}
          />
          <input
            name="value"
            aria-label="Filter value, for example 2h for a time or customer=42 for a tag"
            placeholder="value, 2h, customer=42"
            autocomplete="off"
          />
          <button type="submit" class="secondary">
            Add
          </button>
          <span role="status">{problem}</span>
        </form>
      </details>
    </div>
  );
}
