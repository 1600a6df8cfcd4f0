import { Pending } from '../components/layout/pending.tsx';
import { Copyable } from '../components/text/text.tsx';
import { type ApiDocument, buildCurlCommand, type Operation } from '../data/curl-examples.ts';
import { mayOpen } from '../data/session.ts';
import { useQuery } from '../data/use-query.ts';

/** Lists the HTTP API operations, each with a curl example. */
export function ApiPage() {
  const read = useQuery<ApiDocument>('/openapi.json', 'once');
  if (read.is !== 'ready') return <Pending of={read} />;
  const { data } = read;
  const calls = Object.entries(data.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, operation })),
  );
  return (
    <>
      <h1>API</h1>
      <p class="cluster-summary">
        Everything in this console is available through the HTTP API. Set <code>$KEY</code> to an API key from the{' '}
        {mayOpen('/access') ? <a href="/access">Access</a> : "administrators' Access"} page. The full specification is
        available as{' '}
        <a href="/api/v1/openapi.json" target="_blank" rel="noreferrer">
          OpenAPI
        </a>
        .
      </p>
      <ul class="calls">
        {calls.map(({ path, method, operation }) => (
          <Call key={`${method} ${path}`} path={path} method={method} operation={operation} api={data} />
        ))}
      </ul>
    </>
  );
}

interface CallProps {
  readonly path: string;
  readonly method: string;
  readonly operation: Operation;
  readonly api: ApiDocument;
}

function Call({ path, method, operation, api }: CallProps) {
  const { summary, description, parameters = [], 'x-right': right } = operation;
  const inQuery = parameters.filter((parameter) => parameter.in === 'query').map(({ name }) => name);
  return (
    <li>
      <h2>
        <code>
          {method.toUpperCase()} {path.replace('/api/v1', '')}
        </code>
      </h2>
      <p>
        {summary}. {description}
        {right && <span class="detail"> Requires the "{right}" right.</span>}
      </p>
      {inQuery.length > 0 && <p class="detail">Query parameters: {inQuery.join(', ')}</p>}
      <Copyable text={buildCurlCommand(location.origin, [path, method], api)} />
    </li>
  );
}
