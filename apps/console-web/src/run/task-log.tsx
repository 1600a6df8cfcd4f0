import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Button, Checkbox, SearchField, SelectField } from '../components/controls.tsx';
import { Section } from '../components/layout/section.tsx';
import { countText, numberText, sizeText } from '../components/text/format.ts';
import { LogTail } from '../components/text/text.tsx';
import { BACKGROUND_REFRESH, fetchLog, type RequestError } from '../data/api.ts';
import { liveState } from '../data/live.ts';
import { toMaskQuery } from '../data/revealed.ts';
import { useStore } from '../data/store.ts';
import { searchLog } from './model/log-search.ts';
import { decodeLog, type LogWindow, withEarlier, withLater } from './model/log-window.ts';
import { MaskedNotice } from './reveal-button.tsx';

/** Bytes fetched per request, starting from the end of the log. */
const WINDOW_BYTES = 64 * 1024;
/** A search loads earlier output until the page holds this much. */
const SEARCHED_BYTES = 1024 * 1024;
const POLL_MS = 1_000;

interface Props {
  readonly taskId: string;
  readonly queue: string;
  /** Number of attempts that have started. */
  readonly attempts: number;
}

/** Shows the tail of an attempt's log, follows it, searches it, and loads earlier output on request. */
export function TaskLog({ queue, ...props }: Props) {
  const [isMasked, setMasked] = useState(false);
  return (
    <Section title="Log">
      {isMasked ? (
        <MaskedNotice taskId={props.taskId} queue={queue} text="This log may quote sensitive values." />
      ) : (
        <LogViewer {...props} onMasked={() => setMasked(true)} />
      )}
    </Section>
  );
}

function LogViewer({ taskId, attempts, onMasked }: Omit<Props, 'queue'> & Pick<LogOptions, 'onMasked'>) {
  const [chosen, choose] = useState<number>();
  const [follows, setFollows] = useState(true);
  const [wanted, setWanted] = useState('');
  const attempt = chosen ?? attempts;
  const { log, errorText, showEarlier } = useLog({ taskId, attempt, follows, onMasked });
  const isSearching = wanted !== '' && log !== undefined;
  useEffect(() => {
    if (isSearching) showEarlier(SEARCHED_BYTES - log.bytes.length);
  }, [isSearching]);
  return (
    <>
      <div class="bar log-tools">
        <SearchField label="Search the log" value={wanted} onText={setWanted} />
        {attempts > 1 && (
          <SelectField
            look="choice"
            label="Attempt"
            options={Array.from({ length: Math.min(attempts, 100) }, (_, at) => `${attempts - at}`)}
            value={`${attempt}`}
            onChoose={(one) => choose(Number(one))}
          />
        )}
        {log?.state === 'running' && (
          <Checkbox checked={follows} onToggle={setFollows}>
            Follow
          </Checkbox>
        )}
        {log !== undefined && log.from > 0 && (
          <Button onClick={() => showEarlier(WINDOW_BYTES)}>
            Load earlier ({numberText(Math.ceil(log.from / 1024))} KiB remaining)
          </Button>
        )}
        {log !== undefined && (
          <a
            class="button quiet"
            href={`/api/v1/tasks/${taskId}/logs?attempt=${attempt}&${toMaskQuery(taskId)}`}
            target="_blank"
            rel="noreferrer"
          >
            View raw log
          </a>
        )}
      </div>
      {errorText && <p class="error-text">{errorText}</p>}
      {log !== undefined && <MissingOutput log={log} />}
      {log !== undefined && (isSearching ? <LogMatches log={log} wanted={wanted} /> : <LogText log={log} />)}
    </>
  );
}

function MissingOutput({ log: { from, to, bytes } }: { readonly log: LogWindow }) {
  const missing = to - from - bytes.length;
  return missing > 0 ? <p class="note">{sizeText(missing)} within this output is no longer available.</p> : null;
}

function LogMatches({ log, wanted }: { readonly log: LogWindow; readonly wanted: string }) {
  const { lines, count } = useMemo(() => searchLog(decodeLog(log), wanted), [log, wanted]);
  return (
    <>
      <p class="detail" role="status">
        {countText(count, 'matching line')}
        {log.from > 0 && ` in the last ${sizeText(log.bytes.length)}`}.
        {count > lines.length && ` Showing the last ${numberText(lines.length)}.`}
      </p>
      {count > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard.
        <pre class="log" tabIndex={0}>
          {lines.map((parts) => [
            ...parts.map((part, at) => (at % 2 === 0 ? part : <mark key={at}>{part}</mark>)),
            '\n',
          ])}
        </pre>
      )}
    </>
  );
}

function LogText({ log }: { readonly log: LogWindow }) {
  const text = decodeLog(log);
  if (text === '') return <p class="card detail">{log.state === 'over' ? 'No output.' : 'No output yet.'}</p>;
  return <LogTail class="log" text={text} />;
}

interface LogOptions {
  readonly taskId: string;
  readonly attempt: number;
  readonly follows: boolean;
  readonly onMasked: () => void;
}

/** Loads a window of the log and polls for more while `follows` is set. */
function useLog({ taskId, attempt, follows, onMasked }: LogOptions) {
  const [log, setLog] = useState<LogWindow>();
  const [errorText, setErrorText] = useState('');
  const shown = useRef<LogWindow | undefined>(undefined);
  const isHeld = useStore(liveState).is === 'held';
  const show = (next: LogWindow | undefined) => {
    shown.current = next;
    setLog(next);
  };
  useEffect(() => show(undefined), [taskId, attempt]);
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let [isStale, hasFailed] = [false, true];
    const poll = async (how?: RequestInit) => {
      const known = shown.current;
      try {
        const from = known === undefined ? -WINDOW_BYTES : known.to;
        const later = await fetchLog(taskId, { attempt, from }, how);
        if (isStale) return;
        // The log shrank, so the task was retried and its attempts restarted from 1.
        if (later.total < from) {
          show(undefined);
          return void poll();
        }
        // Earlier output may have been added meanwhile.
        show(known === undefined ? later : withLater(shown.current ?? known, later));
        if (hasFailed) setErrorText('');
        hasFailed = false;
      } catch (error) {
        if (isStale) return;
        const { code, status } = (error as Partial<RequestError>).problem ?? {};
        if (code === 'log_masked') return onMasked();
        hasFailed = true;
        setErrorText((error as Error).message);
        // Each repeat of a refused request would be another refusal in the audit log.
        if (status === 403) return;
      }
      if (follows && !isHeld && shown.current?.state !== 'over')
        timer = setTimeout(() => void poll(BACKGROUND_REFRESH), POLL_MS);
    };
    void poll();
    return () => {
      isStale = true;
      clearTimeout(timer);
    };
  }, [taskId, attempt, follows, isHeld]);
  const showEarlier = async (bytes: number) => {
    const known = shown.current;
    if (known === undefined || known.from === 0 || bytes <= 0) return;
    try {
      const earlier = await fetchLog(taskId, { attempt, from: Math.max(0, known.from - bytes), to: known.from });
      if (earlier.bytes.length === 0) setErrorText('The earlier output is no longer available.');
      else if (shown.current?.attempt === attempt) show(withEarlier(shown.current, earlier));
    } catch (error) {
      setErrorText((error as Error).message);
    }
  };
  return { log, errorText, showEarlier: (bytes: number) => void showEarlier(bytes) };
}
