import type { ChangePreview, ChangeProgress, TaskSummary } from '@reeve/console/answers';
import { useEffect, useState } from 'preact/hooks';
import type { Filter } from '../../data/address.ts';
import { post, postForLines, request } from '../../data/api.ts';
import { narrowToOperable } from '../../data/operable.ts';
import { findLimit } from '../../data/session.ts';
import { Store, useStore } from '../../data/store.ts';
import { Completeness } from '../panels/completeness.tsx';
import { countText } from '../text/format.ts';
import { State } from '../text/status.tsx';
import { Copyable, Count, Span } from '../text/text.tsx';
import { changeCommand } from './change-command.ts';
import { Dialog } from './dialog.tsx';
import { type RetryStart, RetryStartChoice } from './retry-start-choice.tsx';

type Change = 'retry' | 'cancel' | 'move' | 'delete';

const VERBS = { retry: 'Retry', cancel: 'Cancel', move: 'Move', delete: 'Delete' } as const;
const PAST = { retry: 'Retried', cancel: 'Cancelled', move: 'Moved', delete: 'Deleted' } as const;

/** A bulk change awaiting confirmation. */
export interface PendingChange {
  readonly do: Change;
  readonly filter: Filter;
}

/** Setting this store opens the confirmation dialog. */
export const pendingChange = new Store<PendingChange | undefined>(undefined);

type Step =
  | { readonly is: 'counting' }
  | { readonly is: 'confirming' }
  | { readonly is: 'running'; readonly progress?: ChangeProgress }
  | { readonly is: 'done'; readonly progress: ChangeProgress }
  | { readonly is: 'failed'; readonly errorText: string };

const RATES = [
  ['', 'Unlimited'],
  ['50', '50 per second'],
  ['10', '10 per second'],
  ['1', '1 per second'],
] as const;

/** The flags with which a bulk retry gets past refusals. */
const OVERRIDES = {
  skip: { text: 'Leave them out', body: {} },
  keep: { text: 'Keep the work that is in place', body: { keep: true } },
  repeatCaught: { text: 'Keep that work, and repeat handled failures', body: { repeatCaught: true } },
  fresh: { text: 'Retry all matching tasks from start', body: { fresh: true } },
  force: { text: 'Repeat work although its undo has not completed', body: { force: true } },
} as const;
type Override = keyof typeof OVERRIDES;

/** Confirms a bulk change with a task count, and changes only the tasks that it counted. */
export function ChangeDialog() {
  const asked = useStore(pendingChange);
  if (asked === undefined) return null;
  return <Change key={JSON.stringify(asked)} asked={{ ...asked, filter: narrowToOperable(asked.filter) }} />;
}

/** Counts the matching tasks, and runs the change on request. */
function useBulkChange(asked: PendingChange) {
  const [step, setStep] = useState<Step>({ is: 'counting' });
  const [preview, setPreview] = useState<ChangePreview>();
  const [includeOnce, setIncludeOnce] = useState(false);
  const [override, setOverride] = useState<Override>('skip');
  const [start, setStart] = useState<RetryStart>({});
  const [rate, setRate] = useState('');
  const [to, setTo] = useState(findLimit('operate')?.[0] ?? '');
  const [tried, setTried] = useState<{ readonly taskId: string }>();
  const [controller] = useState(() => new AbortController());
  useEffect(() => () => controller.abort(), [controller]);
  const change = {
    ...asked,
    ...(includeOnce && { once: 'too' as const }),
    ...OVERRIDES[override].body,
    ...start,
    ...(asked.do === 'move' && { to: to.trim() || 'default' }),
  };
  const showError = (error: unknown) => setStep({ is: 'failed', errorText: (error as Error).message });
  useEffect(() => {
    let isStale = false;
    post<ChangePreview>('/tasks/change', { ...change, dryRun: true }).then(
      (counted) => {
        if (isStale) return;
        setPreview(counted);
        setStep({ is: 'confirming' });
      },
      (error: unknown) => !isStale && showError(error),
    );
    return () => {
      isStale = true;
    };
  }, [includeOnce, override, start, tried]);
  const run = async (limit?: number) => {
    setStep({ is: 'running' });
    const body = { ...change, upTo: preview?.upTo, ...(rate && { perSecond: Number(rate) }), ...(limit && { limit }) };
    try {
      let last: ChangeProgress = { done: 0, skipped: 0, failed: 0, tasks: 0 };
      for await (const progress of postForLines<ChangeProgress>('/tasks/change', body, controller.signal)) {
        last = progress;
        setStep({ is: 'running', progress });
      }
      if (limit === undefined) setStep({ is: 'done', progress: last });
      else setTried({ taskId: last.taskId ?? '' });
    } catch (error) {
      showError(error);
    }
  };
  const toggleOnce = () => {
    // Disable the action until the new count arrives.
    setStep({ is: 'counting' });
    setIncludeOnce(!includeOnce);
  };
  const overrides = {
    value: override,
    onChange: (value: Override) => {
      setStep({ is: 'counting' });
      setOverride(value);
    },
  };
  const chooseStart = (value: RetryStart) => {
    setStep({ is: 'counting' });
    setStart(value);
  };
  return {
    change,
    step,
    preview,
    tried,
    includeOnce,
    toggleOnce,
    overrides,
    chooseStart,
    rate,
    setRate,
    to,
    setTo,
    run,
  };
}

function Change({ asked }: { readonly asked: PendingChange }) {
  const {
    change,
    step,
    preview,
    tried,
    includeOnce,
    toggleOnce,
    overrides,
    chooseStart,
    rate,
    setRate,
    to,
    setTo,
    run,
  } = useBulkChange(asked);
  const verb = VERBS[asked.do];
  const tasks = preview?.tasks ?? 0;
  return (
    <Dialog
      title={preview === undefined ? `${verb}…` : `${verb} ${countText(tasks, 'task')}?`}
      onClose={() => pendingChange.set(undefined)}
    >
      {preview && <Preview preview={preview} />}
      {preview && <LeftOut preview={preview} />}
      {tried && <TrialRetry taskId={tried.taskId} />}
      {step.is === 'failed' && <p class="error-text">{step.errorText}</p>}
      {(includeOnce || (preview?.leftOut.once ?? 0) > 0) && (
        <label class="choice">
          <input type="checkbox" checked={includeOnce} onChange={toggleOnce} />
          Include at-most-once tasks{preview?.leftOut.once ? ` (${preview.leftOut.once})` : ''}. Their side effects may
          be repeated.
        </label>
      )}
      {asked.do === 'retry' && step.is !== 'running' && step.is !== 'done' && (
        <RetryStartChoice onChange={chooseStart} />
      )}
      <OverrideChoice {...overrides} skipped={preview?.leftOut.refused ?? 0} />
      {asked.do === 'retry' && tasks > 1 && step.is === 'confirming' && (
        <label class="choice">
          Rate limit
          <select value={rate} onChange={({ currentTarget }) => setRate(currentTarget.value)}>
            {RATES.map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </label>
      )}
      {asked.do === 'move' && (step.is === 'confirming' || step.is === 'counting') && (
        <TargetQueue value={to} onChange={setTo} onEnter={() => step.is === 'confirming' && tasks > 0 && void run()} />
      )}
      {asked.do === 'delete' && tasks > 0 && step.is === 'confirming' && (
        <p>This permanently deletes their payloads, results and logs.</p>
      )}
      {step.is === 'confirming' && tasks > 0 && (
        <p class="detail">
          CLI equivalent: <Copyable text={changeCommand({ ...change, ...(rate && { perSecond: Number(rate) }) })} />
        </p>
      )}
      <Outcome step={step} what={asked.do} />
      {step.is === 'done' && preview?.reading === undefined && <Completeness of={{ reading: step.progress.reading }} />}
      <form method="dialog" class="actions">
        <button type="submit" class="secondary">
          {step.is === 'done'
            ? 'Close'
            : step.is === 'running'
              ? 'Stop'
              : asked.do === 'cancel'
                ? 'Keep tasks'
                : 'Cancel'}
        </button>
        {asked.do === 'retry' && tasks > 1 && step.is === 'confirming' && (
          <button type="button" class="secondary" onClick={() => void run(1)}>
            Retry one first
          </button>
        )}
        {step.is !== 'done' && (
          <button
            type="button"
            class="primary"
            disabled={step.is !== 'confirming' || tasks === 0}
            onClick={() => void run()}
          >
            {verb} {tasks > 1 ? 'all' : ''}
          </button>
        )}
      </form>
    </Dialog>
  );
}

interface TargetQueueProps {
  readonly value: string;
  readonly onChange: (queue: string) => void;
  readonly onEnter: () => void;
}

function TargetQueue({ value, onChange, onEnter }: TargetQueueProps) {
  const limit = findLimit('operate');
  return (
    <label class="field" for="target-queue">
      Target queue
      {limit === undefined ? (
        <input
          id="target-queue"
          value={value}
          placeholder="default"
          autocomplete="off"
          onInput={({ currentTarget }) => onChange(currentTarget.value)}
          onKeyDown={({ key }) => key === 'Enter' && onEnter()}
        />
      ) : (
        <select id="target-queue" value={value} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
          {limit.map((queue) => (
            <option key={queue}>{queue}</option>
          ))}
        </select>
      )}
    </label>
  );
}

interface OverrideChoiceProps {
  readonly value: Override;
  readonly skipped: number;
  readonly onChange: (value: Override) => void;
}

function OverrideChoice({ value, skipped, onChange }: OverrideChoiceProps) {
  if (value === 'skip' && skipped === 0) return null;
  return (
    <label class="choice">
      Tasks whose retry is refused{skipped > 0 && ` (${skipped})`}
      <select value={value} onChange={({ currentTarget }) => onChange(currentTarget.value as Override)}>
        {Object.entries(OVERRIDES).map(([key, { text }]) => (
          <option key={key} value={key}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

function Preview({ preview }: { readonly preview: ChangePreview }) {
  const shown = preview.by.slice(0, 5);
  const { once, children, rerun, refused, orphaned, superseded } = preview.leftOut;
  if (shown.length === 0 && (rerun + refused + orphaned + superseded > 0 || preview.archived !== undefined))
    return null;
  if (shown.length === 0 && once > 0) return <p>All matching tasks would repeat at-most-once work.</p>;
  if (shown.length === 0)
    return <p>{children > 0 ? 'The retry of a parent task covers all matching tasks.' : 'No tasks match.'}</p>;
  const first = Math.min(...preview.by.map(({ firstAt }) => firstAt));
  const last = Math.max(...preview.by.map(({ lastAt }) => lastAt));
  return (
    <ul class="plain-list">
      {shown.map(({ handler, command, queue, tasks }) => (
        <li key={`${handler} ${command} ${queue}`}>
          <strong>{handler ?? command ?? 'Unknown handler'}</strong> <Count of={tasks} />, queue {queue}
        </li>
      ))}
      {preview.by.length > shown.length && <li>and {preview.by.length - shown.length} more groups</li>}
      <li class="detail">
        Submitted <Span from={first} to={last} />
      </li>
    </ul>
  );
}

/** The matching tasks that the change does not reach. */
function LeftOut({ preview }: { readonly preview: ChangePreview }) {
  const { archived, leftOut, warning } = preview;
  const { tasks = 0, complete } = archived ?? {};
  const limit = findLimit('operate');
  const which =
    tasks === 0 ? 'any archived tasks' : `${complete ? '' : 'at least '}${countText(tasks, 'archived task')}`;
  return (
    <>
      {limit && <p>Covers only the queues that you may change: {limit.join(', ')}.</p>}
      {leftOut.rerun > 0 && <p>Leaves out {countText(leftOut.rerun, 'task')} replaced by a rerun.</p>}
      {leftOut.superseded > 0 && (
        <p>
          Leaves out {countText(leftOut.superseded, 'task')} superseded by a later task with the same deduplication key.
        </p>
      )}
      {leftOut.orphaned > 0 && (
        <p>
          Leaves out {countText(leftOut.orphaned, 'child task')} of a deleted workflow or durable task, which may have
          used a fallback or undone its work. Open a task to retry it anyway.
        </p>
      )}
      {archived && (
        <p>Leaves out {which}. To run an archived task again as a new task, select or open it in the list.</p>
      )}
      {warning && <p>{warning}</p>}
      <Completeness of={preview} />
    </>
  );
}

/** Shows the outcome of the trial retry. */
function TrialRetry({ taskId }: { readonly taskId: string }) {
  const [task, setTask] = useState<Pick<TaskSummary, 'state' | 'attempts'>>();
  useEffect(() => {
    request<TaskSummary>(`/tasks/${taskId}?waitMs=30000&masked=true`).then(
      ({ state }) => setTask({ state, attempts: 0 }),
      () => {},
    );
  }, [taskId]);
  return (
    <p role="status">
      First task: {task === undefined ? 'running…' : <State task={task} />} <a href={`/tasks/${taskId}`}>View task</a>
    </p>
  );
}

function Outcome({ step, what }: { readonly step: Step; readonly what: Change }) {
  if (step.is !== 'running' && step.is !== 'done') return null;
  const { done = 0, tasks = 1, skipped = 0, failed = 0 } = step.progress ?? {};
  return (
    <div role="status">
      <progress value={done + skipped + failed} max={Math.max(1, tasks)} aria-label="Progress" />
      <p>
        {PAST[what]} {countText(done, 'task')}
        {skipped > 0 && `, skipped ${skipped} that changed in the meantime`}
        {failed > 0 &&
          `, skipped ${failed} that are refused or cannot resume, or whose deduplication key is held by another task`}
        .
      </p>
    </div>
  );
}
