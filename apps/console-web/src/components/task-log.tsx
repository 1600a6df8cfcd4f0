import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { BACKGROUND_REFRESH, fetchLog } from '../data/api.ts';
import { liveState } from '../data/live.ts';
import { decodeLog, type LogWindow, withEarlier, withLater } from '../data/log-window.ts';
import { useStore } from '../data/store.ts';
import { numberText } from './format.ts';
import { TerminalText } from './text.tsx';

/** Bytes fetched per request, starting from the end of the log. */
const WINDOW_BYTES = 64 * 1024;
const POLL_MS = 1_000;

interface Props {
  readonly taskId: string;
  /** Number of attempts that have started. */
  readonly attempts: number;
}

/** Shows the tail of an attempt's log, follows it, and loads earlier output on request. */
export function TaskLog({ taskId, attempts }: Props) {
  const [chosen, choose] = useState<number>();
  const [follows, setFollows] = useState(true);
  const attempt = chosen ?? attempts;
  const { log, errorText, showEarlier } = useLog({ taskId, attempt, follows });
  return (
    <section aria-labelledby="log">
      <h2 id="log">Log</h2>
      <div class="bar">
        {attempts > 1 && (
          <label class="choice">
            Attempt
            <select value={attempt} onChange={({ currentTarget }) => choose(Number(currentTarget.value))}>
              {Array.from({ length: Math.min(attempts, 100) }, (_, at) => attempts - at).map((one) => (
                <option key={one} value={one}>
                  {one}
                </option>
              ))}
            </select>
          </label>
        )}
        {log?.state === 'running' && (
          <label class="choice">
            <input type="checkbox" checked={follows} onChange={() => setFollows(!follows)} />
            Follow
          </label>
        )}
        {log !== undefined && log.from > 0 && (
          <button type="button" class="secondary" onClick={showEarlier}>
            Load earlier ({numberText(Math.ceil(log.from / 1024))} KiB remaining)
          </button>
        )}
        <a
          class="button quiet"
          href={`/api/v1/tasks/${taskId}/logs?attempt=${attempt}`}
          target="_blank"
          rel="noreferrer"
        >
          View raw log
        </a>
      </div>
      {errorText && <p class="error-text">{errorText}</p>}
      {log !== undefined && <LogText log={log} />}
    </section>
  );
}

function LogText({ log }: { readonly log: LogWindow }) {
  const block = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  const text = decodeLog(log);
  useLayoutEffect(() => {
    if (isAtEnd.current && block.current !== null) block.current.scrollTop = block.current.scrollHeight;
  }, [text]);
  const scrolled = ({
    currentTarget: { scrollTop, scrollHeight, clientHeight },
  }: {
    currentTarget: HTMLPreElement;
  }) => {
    isAtEnd.current = scrollHeight - scrollTop - clientHeight < 8;
  };
  if (text === '') return <p class="detail">{log.state === 'over' ? 'No output.' : 'No output yet.'}</p>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard.
    <pre ref={block} class="log" tabIndex={0} onScroll={scrolled}>
      <TerminalText text={text} />
    </pre>
  );
}

/** Loads a window of the log and polls for more while `follows` is set. */
function useLog({ taskId, attempt, follows }: { taskId: string; attempt: number; follows: boolean }) {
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
    let isStale = false;
    const poll = async (how?: RequestInit) => {
      const known = shown.current;
      try {
        const from = known === undefined ? -WINDOW_BYTES : known.from + known.bytes.length;
        const later = await fetchLog(taskId, { attempt, from }, how);
        if (isStale) return;
        // The log shrank, so the task was retried and its attempts restarted from 1.
        if (later.total < from) {
          show(undefined);
          return void poll();
        }
        show(known === undefined ? later : withLater(known, later));
        setErrorText('');
      } catch (error) {
        if (isStale) return;
        setErrorText((error as Error).message);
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
  const showEarlier = async () => {
    const known = shown.current;
    if (known === undefined) return;
    try {
      const earlier = await fetchLog(taskId, { attempt, from: Math.max(0, known.from - WINDOW_BYTES), to: known.from });
      if (shown.current !== undefined) show(withEarlier(shown.current, earlier));
    } catch (error) {
      setErrorText((error as Error).message);
    }
  };
  return { log, errorText, showEarlier: () => void showEarlier() };
}
