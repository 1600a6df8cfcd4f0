import type { PlannedCall, RetryFlags, RetryResult } from '@reeve/sdk';
import { useEffect, useState } from 'preact/hooks';
import { toRetryFlags } from '../components/dialogs/change-command.ts';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import { post, RequestError } from '../data/api.ts';

const NAMED_MAX = 10;

interface Props {
  readonly taskId: string;
  readonly isArchived?: boolean | undefined;
  /** The flags with which the dialog opens. */
  readonly initial: RetryFlags;
  /** The steps from which the task can be repeated. */
  readonly steps: readonly { readonly name: string; readonly release?: string | undefined }[];
  readonly onSubmit: (flags: RetryFlags) => Promise<void>;
  readonly onClose: () => void;
}

/** Shows the plan of a retry, or why it is refused, and the flags that change it. */
export function RetryDialog({ taskId, isArchived, initial, steps, onSubmit, onClose }: Props) {
  const [flags, setFlags] = useState(initial);
  const plan = usePlan(taskId, flags);
  const { from, fresh, force } = flags;
  const needsForce = plan instanceof RequestError && plan.problem.reason === 'undo_not_run';
  const modes: readonly (readonly [string, RetryFlags])[] = [
    ['Resume where it failed', {}],
    ['Resume, and keep the later results', { keep: true }],
    ['Resume, keep the later results, and repeat handled failures', { repeatCaught: true }],
    ...steps.slice(-1).map(({ name }) => ['Repeat from a step', { from: from ?? name }] as const),
    ['Repeat everything, and discard all signals', { fresh: true }],
  ];
  const [chosen] = Object.keys(flags).filter((name) => name !== 'force');
  return (
    <FormDialog
      title={fresh ? 'Retry from start?' : from === undefined ? 'Retry?' : `Retry from step ${from}?`}
      verb={fresh ? 'Retry from start' : 'Retry'}
      command={[`reeve tasks retry ${taskId}`, ...toRetryFlags(flags)].join(' ')}
      isReady={plan !== undefined && !(plan instanceof Error)}
      onSubmit={() => onSubmit(flags)}
      onClose={onClose}
    >
      {isArchived && <p>This task is archived, so it runs as a new task. All its work is repeated.</p>}
      {(isArchived ? [] : modes).map(([text, own]) => (
        <label key={text} class="choice">
          <input type="radio" name="mode" checked={Object.keys(own)[0] === chosen} onChange={() => setFlags(own)} />
          {text}
        </label>
      ))}
      {from !== undefined && (
        <label class="choice">
          Step
          <select value={from} onChange={({ currentTarget }) => setFlags({ from: currentTarget.value })}>
            {steps.map(({ name, release }) => (
              <option key={name} value={name}>
                {release === undefined ? name : `${name} (release ${release})`}
              </option>
            ))}
          </select>
        </label>
      )}
      <Plan taskId={taskId} plan={plan} />
      {(needsForce || force) && (
        <label class="choice">
          <input type="checkbox" checked={force === true} onChange={() => setFlags({ ...flags, force: !force })} />
          Repeat the work although its undo has not completed
        </label>
      )}
    </FormDialog>
  );
}

/** Undefined until the dry run with these flags has answered. */
function usePlan(taskId: string, flags: RetryFlags): RetryResult | Error | undefined {
  const [answer, setAnswer] = useState<{ readonly flags: RetryFlags; readonly plan: RetryResult | Error }>();
  useEffect(() => {
    let isStale = false;
    const show = (plan: RetryResult | Error) => isStale || setAnswer({ flags, plan });
    void post<RetryResult>(`/tasks/${taskId}/retry`, { ...flags, dryRun: true }).then(show, show);
    return () => {
      isStale = true;
    };
  }, [taskId, flags]);
  return answer?.flags === flags ? answer.plan : undefined;
}

function Plan({ taskId, plan }: { readonly taskId: string; readonly plan: RetryResult | Error | undefined }) {
  if (plan === undefined) return null;
  if (plan instanceof Error)
    return (
      <p class="error-text" role="alert">
        {plan.message} {plan instanceof RequestError && plan.problem.advice}
      </p>
    );
  return (
    <>
      <Calls taskId={taskId} intro="Runs again:" calls={plan.reopen} />
      <Calls taskId={taskId} intro="Is discarded, and runs again if the task comes to it:" calls={plan.discard} />
      <Calls taskId={taskId} intro="Keeps its result, although it follows a step that runs again:" calls={plan.kept} />
    </>
  );
}

function Calls({
  taskId,
  intro,
  calls,
}: {
  readonly taskId: string;
  readonly intro: string;
  readonly calls: readonly PlannedCall[];
}) {
  if (calls.length === 0) return null;
  return (
    <>
      <p>{intro}</p>
      <ul class="plain-list">
        {calls.slice(0, NAMED_MAX).map((call) => (
          <li key={`${call.taskId} ${call.name}`}>
            <strong>{call.name}</strong> {call.renewed && '(new key) '}
            {call.taskId !== taskId && <a href={`/tasks/${call.taskId}`}>in a child task</a>}
          </li>
        ))}
        {calls.length > NAMED_MAX && <li>and more</li>}
      </ul>
    </>
  );
}
