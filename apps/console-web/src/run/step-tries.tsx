import { durationText } from '../components/text/format.ts';
import { JsonView } from '../components/text/json-view.tsx';
import { StatusIcon } from '../components/text/status.tsx';
import { TerminalText, TextBlock, Time } from '../components/text/text.tsx';
import type { Try } from './model/run-events.ts';
import { ErrorDetails } from './task-error.tsx';

const SUMMARY_CHARACTERS_MAX = 120;

/** The tries of a step with their times, errors and output. The last one starts expanded. */
export function StepTries({ tries }: { readonly tries: readonly Try[] }) {
  return (
    <ol class="tries">
      {tries.map((tried, at) => (
        <li key={`${tried.number} ${tried.from}`}>
          <TryDetails tried={tried} isLast={at === tries.length - 1} />
        </li>
      ))}
    </ol>
  );
}

function TryDetails({ tried, isLast }: { readonly tried: Try; readonly isLast: boolean }) {
  const { number, from, to, waitedMs, log, failure } = tried;
  const summary = (
    <>
      <StatusIcon is={failure ? 'failed' : 'succeeded'} /> Try {number} started <Time at={from} />
      {waitedMs !== undefined && ` after waiting ${durationText(waitedMs)} for its limits`},{' '}
      {failure ? 'failed' : 'succeeded'} in {durationText(to - from)}
      {failure && <TerminalText text={`: ${failure.error.message.slice(0, SUMMARY_CHARACTERS_MAX)}`} />}
    </>
  );
  if (failure === undefined && log === undefined) return <p class="detail">{summary}</p>;
  const { error, stack, fields } = failure ?? {};
  return (
    <details class="error-output" open={isLast}>
      <summary>{summary}</summary>
      <div class="try-details">
        {error && (
          <ErrorDetails
            error={{ ...error, code: error.code ?? error.name ?? 'step_failed', ...(stack && { stack }) }}
          />
        )}
        {fields && (
          <figure>
            <figcaption>Error fields</figcaption>
            <JsonView name={`error fields of try ${number}`} value={fields} />
          </figure>
        )}
        {log !== undefined && (
          <figure class="try-log">
            <figcaption>{log.startsWith('…') ? 'End of its log' : 'Log'}</figcaption>
            <TextBlock text={log} />
          </figure>
        )}
      </div>
    </details>
  );
}
