import type { ChangePreview, ChangeProgress, TaskSummary } from '@reeve/console/answers';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { request } from '../../data/api.ts';
import { fixTimes } from '../../data/change-command.ts';
import { type BulkChange, changeTasks } from '../../data/changes.ts';
import { narrowToOperable } from '../../data/operable.ts';
import { findLimit } from '../../data/session.ts';
import { Command, Failure } from '../actions/action-form.tsx';
import { notice, useAction, usePlan } from '../actions/use-action.ts';
import { Button, Checkbox, Field, SelectField, toSubmitHandler } from '../controls.tsx';
import { Completeness } from '../panels/completeness.tsx';
import { countText } from '../text/format.ts';
import { State } from '../text/status.tsx';
import { Count, Span } from '../text/text.tsx';
import { Dialog, useClose } from './dialog.tsx';

const VERBS = { retry: 'Retry', cancel: 'Cancel', move: 'Move', delete: 'Delete' } as const;
const PAST = { retry: 'Retried', cancel: 'Cancelled', move: 'Moved', delete: 'Deleted' } as const;

/** A bulk change awaiting confirmation. */
export type PendingChange = Pick<BulkChange, 'do' | 'filter'>;

/** Each plan reads the matching tasks, so the name of a step is planned only after a pause in typing. */
const TYPING_MS = 400;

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

/**
 * A bulk change ends with its request, and the request with this dialog, so no change runs without its progress and Stop.
 * Returns the signal of the request.
 */
function useStopOnClose(isRunning: boolean, stoppedText: string): AbortSignal {
  const [controller] = useState(() => new AbortController());
  const latest = useRef({ isRunning, stoppedText });
  latest.current = { isRunning, stoppedText };
  useLayoutEffect(() => {
    const confirmLeaving = (event: Event) => latest.current.isRunning && event.preventDefault();
    addEventListener('beforeunload', confirmLeaving);
    return () => {
      removeEventListener('beforeunload', confirmLeaving);
      controller.abort();
      if (latest.current.isRunning) notice.set({ text: latest.current.stoppedText });
    };
  }, [controller]);
  return controller.signal;
}

/** The step in flight may have changed further tasks. */
function describeStop(verb: PendingChange['do'], progress: ChangeProgress | undefined): string {
  if (progress === undefined) return 'Bulk change stopped. Some tasks may have been changed.';
  return `Bulk change stopped. ${PAST[verb]} at least ${progress.done} of ${countText(progress.tasks, 'task')}.`;
}

/** Plans the change with the options of the form, and applies that plan on request. */
function useBulkChange(asked: PendingChange) {
  const [filter] = useState(() => fixTimes(narrowToOperable(asked.filter), Date.now()));
  const [form, setForm] = useState({
    includeOnce: false,
    override: 'skip' as Override,
    start: {} as RetryStart,
    rate: '',
    to: findLimit('operate')?.[0] ?? '',
  });
  const [progress, setProgress] = useState<ChangeProgress>();
  const [isDone, setDone] = useState(false);
  const [tried, setTried] = useState<ChangeProgress>();
  const { run, ...action } = useAction('form');
  const signal = useStopOnClose(action.isBusy && !isDone, describeStop(asked.do, progress));
  const choice = {
    do: asked.do,
    filter,
    ...(form.includeOnce && { once: 'too' as const }),
    ...OVERRIDES[form.override].body,
    ...form.start,
  };
  // The target does not change the count, so typing it plans nothing. The server requires one that the user may use.
  const planned = { ...choice, ...(asked.do === 'move' && { to: findLimit('operate')?.[0] ?? 'default' }) };
  const plan = usePlan<ChangePreview>(changeTasks({ ...planned, listIds: true }), {
    round: tried,
    delayMs: Object.keys(form.start).length === 0 ? 0 : TYPING_MS,
  });
  const body = {
    ...choice,
    ...(asked.do === 'move' && { to: form.to.trim() || 'default' }),
    ...(form.rate && { perSecond: Number(form.rate) }),
    upTo: plan.data?.upTo,
    taskIds: plan.data?.taskIds,
  };
  return {
    ...action,
    form,
    update: (changed: Partial<typeof form>) => setForm({ ...form, ...changed }),
    plan,
    progress,
    isDone,
    tried,
    command: changeTasks(body).command,
    runAll: () => run(() => changeTasks(body), { signal, onLine: setProgress, onDone: () => setDone(true) }),
    runOne: () => run(() => changeTasks({ ...body, limit: 1 }), { signal, onLine: () => {}, onDone: setTried }),
  };
}

/** Confirms a bulk change with a task count, and changes only the tasks that it counted. */
export function ChangeDialog(asked: PendingChange) {
  const bulk = useBulkChange(asked);
  const { plan, progress, isBusy, isDone, tried } = bulk;
  const { data: preview } = plan;
  const [verb, tasks] = [VERBS[asked.do], preview?.tasks ?? 0];
  const isReady = plan.isReady && tasks > 0 && !isBusy && !isDone;
  const close = useClose();
  return (
    <Dialog title={preview === undefined ? `${verb}…` : `${verb} ${countText(tasks, 'task')}?`}>
      <form onSubmit={toSubmitHandler(() => isReady && void bulk.runAll())}>
        {preview && <Preview preview={preview} />}
        {preview && <LeftOut preview={preview} />}
        {tried?.taskId && <TrialRetry key={tried.taskId} taskId={tried.taskId} />}
        <div hidden={isBusy || isDone}>
          <Options verb={asked.do} bulk={bulk} />
          {asked.do === 'delete' && isReady && <p>This permanently deletes their payloads, results and logs.</p>}
          <Command text={isReady ? bulk.command : undefined} />
        </div>
        {(isBusy || progress) && <Outcome progress={progress} what={asked.do} />}
        {isBusy && <p class="detail">The change runs only while this dialog is open.</p>}
        {isDone && preview?.reading === undefined && <Completeness of={{ reading: progress?.reading }} />}
        <Failure of={plan.error ?? bulk.error} />
        <div class="actions">
          <Button onClick={close}>
            {isDone ? 'Close' : isBusy ? 'Stop' : asked.do === 'cancel' ? 'Keep tasks' : 'Cancel'}
          </Button>
          {asked.do === 'retry' && tasks > 1 && isReady && (
            <Button onClick={() => void bulk.runOne()}>Retry one first</Button>
          )}
          {!isDone && (
            <button type="submit" class="primary" disabled={!isReady}>
              {verb} {tasks > 1 ? 'all' : ''}
            </button>
          )}
        </div>
      </form>
    </Dialog>
  );
}

interface OptionsProps {
  readonly verb: PendingChange['do'];
  readonly bulk: ReturnType<typeof useBulkChange>;
}

function Options({ verb, bulk: { form, update, plan } }: OptionsProps) {
  const { tasks = 0, leftOut: { once = 0, refused = 0 } = {} } = plan.data ?? {};
  if (verb === 'move') {
    const [limit, target] = [findLimit('operate'), { label: 'Target queue', value: form.to }];
    if (limit === undefined) return <Field {...target} placeholder="default" onText={(to) => update({ to })} />;
    return <SelectField {...target} look="field" options={limit} onChoose={(to) => update({ to })} />;
  }
  if (verb !== 'retry') return null;
  return (
    <>
      {(form.includeOnce || once > 0) && (
        <Checkbox checked={form.includeOnce} onToggle={(includeOnce) => update({ includeOnce })}>
          Include at-most-once tasks{once > 0 && ` (${once})`}. Their side effects may be repeated.
        </Checkbox>
      )}
      <RetryStartChoice onChange={(start) => update({ start })} />
      {(form.override !== 'skip' || refused > 0) && (
        <SelectField
          look="choice"
          label={`Tasks whose retry is refused${refused > 0 ? ` (${refused})` : ''}`}
          options={Object.entries(OVERRIDES).map(([key, { text }]) => [key as Override, text] as const)}
          value={form.override}
          onChoose={(override) => update({ override })}
        />
      )}
      {tasks > 1 && (
        <SelectField<string>
          look="choice"
          label="Rate limit"
          options={RATES}
          value={form.rate}
          onChoose={(rate) => update({ rate })}
        />
      )}
    </>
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

function Outcome({ progress, what }: Readonly<{ progress: ChangeProgress | undefined; what: PendingChange['do'] }>) {
  const { done = 0, tasks = 1, skipped = 0, failed = 0 } = progress ?? {};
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

/** The fields of a bulk retry that say where durable tasks begin. */
interface RetryStart {
  readonly from?: string;
  readonly fromRelease?: string;
}

const STARTS = [
  ['', 'Where they failed'],
  ['from', 'This step'],
  ['fromRelease', 'Their first step on this release'],
] as const;

/** A step or release also narrows the retry to the tasks that have it. */
function RetryStartChoice({ onChange }: { readonly onChange: (start: RetryStart) => void }) {
  const [[field, name], setChoice] = useState<readonly [string, string]>(['', '']);
  const choose = (nextField: string, nextName: string) => {
    setChoice([nextField, nextName]);
    onChange(nextField === '' || nextName === '' ? {} : { [nextField]: nextName });
  };
  return (
    <div class="choice">
      <SelectField<string>
        look="choice"
        label="Durable tasks begin from"
        options={STARTS}
        value={field}
        onChoose={(chosen) => choose(chosen, name)}
      />
      {field !== '' && (
        <input
          aria-label={field === 'from' ? 'Step' : 'Release'}
          value={name}
          autocomplete="off"
          onInput={({ currentTarget }) => choose(field, currentTarget.value)}
        />
      )}
    </div>
  );
}
