import { useState } from 'preact/hooks';
import { SearchField } from '../components/controls.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { CopyButton, Empty } from '../components/text/text.tsx';
import { buildExample, EXAMPLE_NAME } from '../data/curl-examples.ts';
import { mayOpen } from '../data/session.ts';
import { useQuery } from '../data/use-query.ts';

interface Operation {
  readonly operationId: string;
  readonly summary: string;
  readonly description?: string;
  readonly tags: readonly [string];
  readonly 'x-right'?: string;
  readonly parameters?: readonly { readonly name: string; readonly in: string }[];
}

interface ApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

interface Call extends Operation {
  /** Such as `GET /tasks/{id}`. */
  readonly request: string;
}

/** Lists the HTTP API operations by resource, with curl examples. */
export function ApiPage() {
  const read = useQuery<ApiDocument>('/openapi.json', 'once');
  const [search, setSearch] = useState('');
  if (read.is !== 'ready') return <Pending of={read} />;
  const groups = findCalls(read.data, search);
  return (
    <>
      <h1>API</h1>
      <p class="cluster-summary">
        Everything in this console is available through the HTTP API. Set <code>$KEY</code> to an API key from the{' '}
        {mayOpen('/access') ? <a href="/access">Access</a> : "administrators' Access"} page. The examples change only
        what they create under the name <code>{EXAMPLE_NAME}</code>, so a request that needs a real fleet, worker,
        subscriber or browser has none. The full specification is available as{' '}
        <a href="/api/v1/openapi.json" target="_blank" rel="noreferrer">
          OpenAPI
        </a>
        .
      </p>
      <SearchField label="Search the API" placeholder="Search: retry, PUT" value={search} onText={setSearch} />
      {groups.length === 0 && <Empty title="No operation matches this search" />}
      {groups.map(([name, calls]) => (
        <details key={name} class="calls" open={search.trim() !== ''}>
          <summary>
            /{name} <span class="count">{calls.length}</span>
          </summary>
          <ul>
            {calls.map((call) => (
              <CallItem key={call.request} call={call} />
            ))}
          </ul>
        </details>
      ))}
    </>
  );
}

/** Returns the operations that show every word of a search, by resource. */
function findCalls({ paths }: ApiDocument, search: string): readonly (readonly [string, readonly Call[]])[] {
  const words = search.toLowerCase().split(/\s+/);
  const calls = Object.entries(paths)
    .flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => ({
        ...operation,
        request: `${method.toUpperCase()} ${path.replace('/api/v1', '')}`,
      })),
    )
    .filter((call) => {
      const text = [call.request, call.summary, call.description, ...listQuery(call)].join(' ').toLowerCase();
      return words.every((word) => text.includes(word));
    });
  const names = [...new Set(calls.map(({ tags }) => tags[0]))].sort();
  return names.map((name) => [name, calls.filter(({ tags }) => tags[0] === name)]);
}

function listQuery({ parameters = [] }: Operation): readonly string[] {
  return parameters.filter((parameter) => parameter.in === 'query').map(({ name }) => name);
}

function CallItem({ call }: { readonly call: Call }) {
  const { request, operationId, summary, description = '', 'x-right': right } = call;
  const inQuery = listQuery(call);
  const example = buildExample(location.origin, request, operationId);
  return (
    <li>
      <h2>
        <code>{request}</code>
      </h2>
      <p>
        {`${summary}. ${description}`
          .split('`')
          .map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}
        {right && <span class="detail"> Requires the "{right}" right.</span>}
      </p>
      {inQuery.length > 0 && <p class="detail">Query parameters: {inQuery.join(', ')}</p>}
      {example !== undefined && (
        <span class="copyable">
          <code>{example}</code>
          <CopyButton text={example} what={`the example of ${request}`} />
        </span>
      )}
    </li>
  );
}
