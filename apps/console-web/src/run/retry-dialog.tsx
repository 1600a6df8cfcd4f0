import type { PlannedCall, RetryFlags, RetryResult, TaskReport } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { usePlan } from '../components/actions/use-action.ts';
import { Checkbox, SelectField } from '../components/controls.tsx';
import { numberText } from '../components/text/format.ts';
import { navigate } from '../data/address.ts';
import { retryTask } from '../data/changes.ts';

const NAMED_MAX = 10;
/** The server lists no more calls than this. */
const LISTED_MAX = 100;

interface Props {
  readonly task: TaskReport;
  /** The flags with which the dialog opens. */
  readonly initial: RetryFlags;
  /** The steps from which the task can be repeated. */
  readonly steps: readonly { readonly name: string; readonly release?: string | undefined }[];
}

/** Shows the plan of a retry, or why it is refused, and the flags that change it. */
export function RetryDialog({ task: { taskId, status, archived: isArchived }, initial, steps }: Props) {
  const [flags, setFlags] = useState(initial);
  const change = retryTask({ taskId, finishedAt: status?.finishedAt }, flags);
  const plan = usePlan<RetryResult>(change);
  const { from, fresh, force } = flags;
  const needsForce = plan.error?.problem.reason === 'undo_not_run';
  const modes: readonly (readonly [string, RetryFlags])[] = [
    ['Resume where it failed', {}],
    ['Resume, and keep the later results', { keep: true }],
    ['Resume, keep the later results, and repeat handled failures', { repeatCaught: true }],
    ...steps.slice(-1).map(({ name }) => ['Repeat from a step', { from: from ?? name }] as const),
    ['Repeat everything, and discard all signals', { fresh: true }],
  ];
  const [chosen] = Object.keys(flags).filter((name) => name !== 'force');
  return (
    <ActionDialog
      title={fresh ? 'Retry from start?' : from === undefined ? 'Retry?' : `Retry from step ${from}?`}
      verb={fresh ? 'Retry from start' : 'Retry'}
      change={() => change}
      plan={plan}
      onDone={({ newTaskId }) => newTaskId && navigate(`/tasks/${newTaskId}`)}
    >
      {isArchived && <p>This task is archived, so it runs as a new task. All its work is repeated.</p>}
      {(isArchived ? [] : modes).map(([text, own]) => (
        <label key={text} class="choice">
          <input type="radio" name="mode" checked={Object.keys(own)[0] === chosen} onChange={() => setFlags(own)} />
          {text}
        </label>
      ))}
      {from !== undefined && (
        <SelectField
          look="choice"
          label="Step"
          options={steps.map(
            ({ name, release }) => [name, release === undefined ? name : `${name} (release ${release})`] as const,
          )}
          value={from}
          onChoose={(name) => setFlags({ from: name })}
        />
      )}
      {plan.isReady && plan.data && <Plan plan={plan.data} />}
      {(needsForce || force) && (
        <Checkbox checked={force === true} onToggle={(isOn) => setFlags({ ...flags, force: isOn })}>
          Repeat the work although its undo has not completed
        </Checkbox>
      )}
    </ActionDialog>
  );
}

function Plan({ plan: { taskId, reopen, discard, kept } }: { readonly plan: RetryResult }) {
  return (
    <>
      <Calls taskId={taskId} intro="Runs again:" calls={reopen} />
      <Calls taskId={taskId} intro="Is discarded, and runs again if the task comes to it:" calls={discard} />
      <Calls taskId={taskId} intro="Keeps its result, although it follows a step that runs again:" calls={kept} />
    </>
  );
}

interface CallsProps {
  readonly taskId: string;
  readonly intro: string;
  readonly calls: readonly PlannedCall[];
}

function Calls({ taskId, intro, calls }: CallsProps) {
  if (calls.length === 0) return null;
  const others = calls.slice(NAMED_MAX);
  const succeeded = others.filter(({ state, undone }) => state === 'succeeded' && !undone).length;
  return (
    <>
      <p>{intro}</p>
      <ul class="plain-list">
        {calls.slice(0, NAMED_MAX).map((call) => (
          <li key={`${call.taskId} ${call.name}`}>
            <strong>{call.name}</strong> {call.renewed && '(new key) '}
            {call.undone ? 'was undone ' : call.state === 'succeeded' && 'has already succeeded '}
            {call.taskId !== taskId && <a href={`/tasks/${call.taskId}`}>in a child task</a>}
          </li>
        ))}
        {others.length > 0 && (
          <li>
            and {calls.length >= LISTED_MAX && 'at least '}
            {numberText(others.length)} more{succeeded > 0 && `, of which ${numberText(succeeded)} already succeeded`}
          </li>
        )}
      </ul>
    </>
  );
}
