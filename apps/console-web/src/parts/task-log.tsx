import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { AGAIN, askLog } from '../data/api.ts';
import { freshness } from '../data/live.ts';
import { type LogWindow, textOf, withEarlier, withLater } from '../data/log-window.ts';
import { useStore } from '../data/store.ts';
import { TerminalText } from './text.tsx';
import { numberText } from './words.ts';

/** So much is asked for at a time, bytes: the last part first. */
const WINDOW = 64 * 1024;
const LOOK_MS = 1_000;

interface Props {
  readonly taskId: string;
  /** How many attempts have started. */
  readonly attempts: number;
}

/** What a task writes: the end of it, what comes, and what stood before. */
export function TaskLog({ taskId, attempts }: Props) {
  const [chosen, choose] = useState<number>();
  const [follows, setFollows] = useState(true);
  const attempt = chosen ?? attempts;
  const { log, why, showEarlier } = useLog({ taskId, attempt, follows });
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
          <button type="button" class="plain" onClick={showEarlier}>
            Earlier: {numberText(Math.ceil(log.from / 1024))} KiB more
          </button>
        )}
        <a
          class="button quiet"
          href={`/api/v1/tasks/${taskId}/logs?attempt=${attempt}`}
          target="_blank"
          rel="noreferrer"
        >
          All as text
        </a>
      </div>
      {why && <p class="refusal">{why}</p>}
      {log !== undefined && <LogText log={log} />}
    </section>
  );
}

function LogText({ log }: { readonly log: LogWindow }) {
  const block = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  const text = textOf(log);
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
  if (text === '') return <p class="detail">{log.state === 'over' ? 'It wrote nothing.' : 'Nothing yet.'}</p>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it may scroll, and keys are to reach what scrolls.
    <pre ref={block} class="log" tabIndex={0} onScroll={scrolled}>
      <TerminalText text={text} />
    </pre>
  );
}

/** Holds a window of a log, and has it grow while somebody follows. */
function useLog({ taskId, attempt, follows }: { taskId: string; attempt: number; follows: boolean }) {
  const [log, setLog] = useState<LogWindow>();
  const [why, setWhy] = useState('');
  const shown = useRef<LogWindow | undefined>(undefined);
  const isHeld = useStore(freshness).is === 'held';
  const show = (next: LogWindow | undefined) => {
    shown.current = next;
    setLog(next);
  };
  useEffect(() => show(undefined), [taskId, attempt]);
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isOver = false;
    const look = async (how?: RequestInit) => {
      const known = shown.current;
      try {
        const from = known === undefined ? -WINDOW : known.from + known.bytes.length;
        const later = await askLog(taskId, { attempt, from }, how);
        if (isOver) return;
        // It is shorter than it was: the task was run again from its first attempt.
        if (later.total < from) {
          show(undefined);
          return void look();
        }
        show(known === undefined ? later : withLater(known, later));
        setWhy('');
      } catch (error) {
        if (isOver) return;
        setWhy((error as Error).message);
      }
      if (follows && !isHeld && shown.current?.state !== 'over') timer = setTimeout(() => void look(AGAIN), LOOK_MS);
    };
    void look();
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [taskId, attempt, follows, isHeld]);
  const showEarlier = async () => {
    const known = shown.current;
    if (known === undefined) return;
    try {
      const earlier = await askLog(taskId, { attempt, from: Math.max(0, known.from - WINDOW), to: known.from });
      if (shown.current !== undefined) show(withEarlier(shown.current, earlier));
    } catch (error) {
      setWhy((error as Error).message);
    }
  };
  return { log, why, showEarlier: () => void showEarlier() };
}
