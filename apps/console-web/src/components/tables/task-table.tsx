import type { TaskSummary } from '@reeve/console/answers';
import { type Filter, tasksHref } from '../../data/address.ts';
import { may } from '../../data/session.ts';
import { usePreviews } from '../../data/use-previews.ts';
import { durationText } from '../text/format.ts';
import { QueueLink } from '../text/name-links.tsx';
import { State } from '../text/status.tsx';
import { Tags } from '../text/tags.tsx';
import { isWorkflow, shortId, taskName, trimPreview } from '../text/task-name.ts';
import { Since, TerminalText, Time } from '../text/text.tsx';
import type { Selection } from './use-selection.ts';

/** Maximum number of tags per row. */
const TAGS_SHOWN = 2;

/** The heading and the class of each column. */
const HEADS = [
  ['Id', 'id'],
  ['Task'],
  ['Tags', 'tagged'],
  ['Status', 'status'],
  ['Queue', 'queue'],
  ['Attempts', 'number attempts'],
  ['Run time', 'number'],
  ['Submitted', 'number'],
];

interface Props {
  readonly tasks: readonly TaskSummary[];
  /** The current filter, which tag links extend. */
  readonly filter: Filter;
  /** Adds a checkbox to each row that the user may change. */
  readonly selection?: Selection | undefined;
}

/** A table of tasks. On small screens each row becomes a block. */
export function TaskTable({ tasks, filter, selection: offered }: Props) {
  const previewOf = usePreviews(tasks.map(({ taskId }) => taskId));
  const taskIds = tasks.filter(mayChange).map(({ taskId }) => taskId);
  const selection = taskIds.length > 0 ? offered : undefined;
  const haveTags = tasks.some(({ spec }) => spec?.tags !== undefined);
  return (
    <table class="rows tasks">
      <thead>
        <tr>
          {selection && (
            <th scope="col" class="mark">
              <span class="visually-hidden">Selected</span>
              <Checkbox taskIds={taskIds} selection={selection} label="Select all tasks on this page" />
            </th>
          )}
          {HEADS.filter(([head]) => haveTags || head !== 'Tags').map(([head, look]) => (
            <th key={head} scope="col" class={look}>
              {head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {tasks.map((task) => (
          <Row
            key={task.taskId}
            task={task}
            preview={trimPreview(task, previewOf(task.taskId))}
            filter={filter}
            selection={selection}
            haveTags={haveTags}
          />
        ))}
      </tbody>
    </table>
  );
}

/** A task's queue is unknown until its spec has loaded. */
export function mayChange({ spec }: TaskSummary): boolean {
  return may('operate', spec === undefined ? 'all' : [spec.queue]);
}

interface CheckboxProps {
  readonly taskIds: readonly string[];
  readonly selection: Selection;
  readonly label: string;
}

function Checkbox({ taskIds, selection: { selected, select }, label }: CheckboxProps) {
  const isChecked = taskIds.every((taskId) => selected.some((task) => task.taskId === taskId));
  return (
    <input
      type="checkbox"
      checked={isChecked}
      onChange={() => select(taskIds, isChecked ? 'remove' : 'add')}
      aria-label={label}
    />
  );
}

interface RowProps extends Omit<Props, 'tasks'> {
  readonly task: TaskSummary;
  readonly preview: string;
  /** Whether the table has a column for tags. */
  readonly haveTags: boolean;
}

function Row({ task, preview, filter, selection, haveTags }: RowProps) {
  const { taskId, spec, submittedAt, startedAt, finishedAt, attempts, error } = task;
  const name = spec?.childKey ?? taskName(task);
  return (
    <tr data-task={taskId} data-handler={spec?.work.kind === 'handler' ? spec.work.handler : undefined}>
      {selection && (
        <td class="mark">
          {mayChange(task) && <Checkbox taskIds={[taskId]} selection={selection} label={`Select ${name} ${taskId}`} />}
        </td>
      )}
      <td class="id">
        <code title={taskId}>{shortId(taskId)}</code>
      </td>
      <th scope="row">
        <div class="task-line">
          <a class="row-link" href={`/tasks/${taskId}`}>
            {name}
          </a>
          {spec?.childKey !== undefined && <span class="count"> {taskName(task)}</span>}
          {isWorkflow(spec?.work) && <span class="count"> workflow</span>}{' '}
          {preview && (
            <code class="preview" title={preview}>
              <TerminalText text={preview} />
            </code>
          )}
        </div>
        {error && <span class="subtext danger">{error.message}</span>}
      </th>
      {haveTags && <td class="tagged">{spec?.tags && <Tags tags={spec.tags} filter={filter} most={TAGS_SHOWN} />}</td>}
      <td class="status">
        <State task={task} />
        {task.archived && <span class="subtext">archived</span>}
        {task.signals && <AwaitedSignals names={task.signals} filter={filter} />}
      </td>
      <td class="queue" data-name="Queue">
        {spec === undefined ? '…' : <QueueLink name={spec.queue} />}
      </td>
      <td class="number attempts" data-name="Attempts">
        {attempts > 0 && attempts}
      </td>
      <td class="number" data-name="Run time">
        {startedAt !== undefined &&
          (finishedAt === undefined ? <Since at={startedAt} /> : durationText(finishedAt - startedAt))}
      </td>
      <td class="number" data-name="Submitted">
        <Time at={submittedAt} />
      </td>
    </tr>
  );
}

function AwaitedSignals({ names, filter }: { readonly names: readonly string[]; readonly filter: Filter }) {
  return (
    <ul class="tags">
      {names.map((name) => (
        <li key={name}>
          <a class="tag" href={tasksHref({ ...filter, awaitingSignal: name })} title={`Filter by the signal ${name}`}>
            {name}
          </a>
        </li>
      ))}
    </ul>
  );
}
