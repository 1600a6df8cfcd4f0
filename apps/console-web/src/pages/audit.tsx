import type { AuditLog } from '@reeve/console/answers';
import { isRelativeTime, parseTime, type TimeZoneChoice } from '@reeve/console/moment';
import { AUDIT_ACTIONS, AUDIT_CATEGORIES, AUDIT_OUTCOMES, describeGap } from '@reeve/tasks/audit-actions';
import { Select, toSubmitHandler } from '../components/controls.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { type Column, Rows } from '../components/tables/rows.tsx';
import { countText, zone } from '../components/text/format.ts';
import { Count, Empty, Time } from '../components/text/text.tsx';
import { address, navigate } from '../data/address.ts';
import { useStore } from '../data/store.ts';
import { reloadReads, useQuery } from '../data/use-query.ts';

type Entry = AuditLog['entries'][number];

const PER_CATEGORY = 20;

const FIELDS = [
  { name: 'by', label: 'User or key' },
  { name: 'address', label: 'Address' },
  { name: 'action', label: 'Action', values: AUDIT_ACTIONS },
  { name: 'object', label: 'Object', example: 'key:ci, task id' },
  { name: 'outcome', label: 'Outcome', values: AUDIT_OUTCOMES },
  { name: 'category', label: 'Category', values: AUDIT_CATEGORIES },
  { name: 'since', label: 'Since', example: '7d' },
  { name: 'until', label: 'Until (inclusive)', example: '2026-01-31' },
] as const;

/** The audit log. Its filters are those of the API, and are part of the URL. */
export function AuditPage() {
  const { query } = useStore(address);
  const search = toApiQuery(query, useStore(zone));
  // Task traffic would make a live page query history every second.
  const read = useQuery<AuditLog>(`/audit?${search || `perCategory=${PER_CATEGORY}`}`, 'once');
  return (
    <>
      <h1>Audit log</h1>
      <Filters key={search} query={query} />
      {read.is === 'ready' ? <Listing log={read.data} query={query} /> : <Pending of={read} />}
    </>
  );
}

/** Reads typed times as the table shows them: in the page's zone. `until` includes the day or minute that it names. */
function toApiQuery(query: URLSearchParams, clocks: TimeZoneChoice): string {
  const converted = new URLSearchParams(query);
  for (const [name, end] of [
    ['since', 'from'],
    ['until', 'to'],
  ] as const) {
    const text = query.get(name) ?? '';
    const span = isRelativeTime(text) ? undefined : parseTime(text, { now: Date.now(), clocks });
    if (span !== undefined) converted.set(name, `${span[end]}`);
  }
  return converted.toString();
}

function Filters({ query }: { readonly query: URLSearchParams }) {
  const submit = toSubmitHandler(({ text }) => {
    const given = FIELDS.map(({ name }) => [name, text(name)]).filter(([, value]) => value !== '');
    const search = new URLSearchParams(given).toString();
    if (search === query.toString()) reloadReads();
    else navigate(`/audit?${search}`);
  });
  return (
    <form class="audit-filters" aria-label="Filters" onSubmit={submit}>
      {FIELDS.map((field) => {
        const value = query.getAll(field.name).join();
        const id = `audit-${field.name}`;
        return (
          <div key={field.name}>
            <label for={id}>{field.label}</label>
            {'values' in field ? (
              <Select
                id={id}
                name={field.name}
                options={[...new Set(['', ...field.values, value])].map((one) => [one, one || 'Any'] as const)}
                initial={value}
              />
            ) : (
              <input
                id={id}
                name={field.name}
                defaultValue={value}
                placeholder={'example' in field ? field.example : ''}
              />
            )}
          </div>
        );
      })}
      <button type="submit" class="primary">
        Search
      </button>
    </form>
  );
}

function Listing({ log, query }: { readonly log: AuditLog; readonly query: URLSearchParams }) {
  const { entries, next } = log;
  const older = new URLSearchParams(query);
  older.set('before', next ?? '');
  return (
    <>
      <Notices log={log} />
      <Rows columns={COLUMNS} rows={entries} keyOf={({ id }) => id}>
        <Empty title={next === undefined ? 'No entries found' : 'No matches among the entries searched so far'} />
      </Rows>
      {next !== undefined && (
        <p>
          <a href={`/audit?${older}`}>Older entries</a>
        </p>
      )}
    </>
  );
}

function Notices({ log }: { readonly log: AuditLog }) {
  const { gaps, endsAt, archived, incomplete, shortened, absentConsoles } = log;
  return (
    <>
      {incomplete && <p class="notice danger">{incomplete.message}</p>}
      {absentConsoles && (
        <p class="notice note">
          A console on {absentConsoles.join(', ')} has lost its session, and may hold entries that are not stored.
        </p>
      )}
      {gaps.length > 0 && (
        <details class="audit-gaps" open={gaps.length <= 3}>
          <summary class="error-text">
            {gaps.length === 1 ? 'The log has a gap' : `The log has ${gaps.length} gaps`}
          </summary>
          {gaps.map((gap) => (
            <p key={gap.id}>
              From {gap.firstAt === 0 ? 'the start' : <Time at={gap.firstAt} />} to <Time at={gap.lastAt} />.{' '}
              {describeGap(gap)}
            </p>
          ))}
        </details>
      )}
      {Object.entries(endsAt).map(([category, at]) => (
        <p key={category} class="detail">
          {archived ? 'History keeps' : 'Without history, the coordinators keep'} "{category}" only since{' '}
          <Time at={at} />.
        </p>
      ))}
      {shortened && (
        <p class="detail">
          Only the latest {PER_CATEGORY} entries of each category are shown. Show more of:
          {shortened.map((category) => (
            <span key={category}>
              {' '}
              <a href={`/audit?category=${category}`}>{category}</a>
            </span>
          ))}
        </p>
      )}
    </>
  );
}

function FilterLink({ name, value }: { readonly name: string; readonly value: string }) {
  return <a href={`/audit?${new URLSearchParams({ [name]: value })}`}>{value}</a>;
}

function renderObject({ object, taskIds }: Entry) {
  if (taskIds === undefined) return object && <FilterLink name="object" value={object} />;
  return (
    <details>
      <summary>{countText(taskIds.length, 'task')}</summary>
      {taskIds.map((taskId) => (
        <div key={taskId}>
          <FilterLink name="object" value={`task:${taskId}`} />
        </div>
      ))}
    </details>
  );
}

const COLUMNS: readonly Column<Entry>[] = [
  { head: 'Time', cell: ({ firstAt }) => <Time at={firstAt} /> },
  {
    head: 'User',
    is: 'name',
    cell: ({ by, unverified }) => (
      <>
        <FilterLink name="by" value={by} /> {unverified && <span class="detail">(unverified)</span>}
      </>
    ),
  },
  { head: 'Address', cell: ({ address: from }) => from },
  {
    head: 'Action',
    cell: ({ action, times, lastAt }) => (
      <>
        {action}{' '}
        {times > 1 && (
          <span class="detail">
            <Count of={times} /> times, until <Time at={lastAt} />
          </span>
        )}
      </>
    ),
  },
  { head: 'Object', cell: renderObject },
  {
    head: 'Outcome',
    cell: ({ outcome, reason }) => (
      <span class={outcome === 'ok' ? undefined : 'error-text'}>{reason ? `${outcome}: ${reason}` : outcome}</span>
    ),
  },
  {
    head: 'Details',
    cell: ({ call, about }) => (
      <code>{Object.keys(about).length === 0 ? call : `${call} ${JSON.stringify(about)}`}</code>
    ),
  },
];
