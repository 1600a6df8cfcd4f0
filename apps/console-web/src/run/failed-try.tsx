import type { FailedTry } from '@reeve/tasks/task';
import { JsonView } from '../components/text/json-view.tsx';
import { Time } from '../components/text/text.tsx';
import { ErrorDetails } from './task-error.tsx';

const SUMMARY_CHARACTERS_MAX = 120;

/** One failed try of a step. It expands to show the error with its own fields. */
export function FailedTryDetails({ tried }: { readonly tried: FailedTry }) {
  const { attempt, finishedAt, error, stack, fields } = tried;
  const code = error.code ?? error.name ?? 'step_failed';
  return (
    <details class="error-output">
      <summary>
        Try {attempt} failed <Time at={finishedAt} />: {error.message.slice(0, SUMMARY_CHARACTERS_MAX)}
      </summary>
      {fields && <JsonView name={`error fields of try ${attempt}`} value={fields} />}
      <ErrorDetails error={{ ...error, code, ...(stack !== undefined && { stack }) }} />
    </details>
  );
}
