import { STATUS, TITLES } from '@reeve/console/problem-codes';
import { Facts } from '../components/panels/facts.tsx';
import { Empty } from '../components/text/text.tsx';

/** Statuses of transient errors. */
const TRANSIENT_STATUSES = [429, 503, 504];

/** Explains an API error code. The `type` field of an error response links here. */
export function ProblemPage({ code }: { readonly code: string }) {
  const status = Object.entries(STATUS).find(([name]) => name === code)?.[1];
  if (status === undefined) {
    return (
      <>
        <h1>{code}</h1>
        <Empty title="Unknown error code" />
      </>
    );
  }
  const facts = [
    ['Code', code],
    ['Status', status],
    ['Retryable', TRANSIENT_STATUSES.includes(status) ? 'Yes, after a delay' : 'No, not without changes'],
  ] as const;
  return (
    <>
      <h1>{TITLES[status]}</h1>
      <Facts of={facts} />
      <p>In the response, "detail" describes the error and "advice" suggests a fix.</p>
      <p>
        <a class="button" href="/calls">
          API reference
        </a>
      </p>
    </>
  );
}
