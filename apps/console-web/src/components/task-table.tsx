import type { TaskSummary } from '@reeve/console/answers';
import type { ComponentChildren } from 'preact';
import type { Filter } from '../data/address.ts';
import { durationText, workflowName } from './format.ts';
import { State } from './status.tsx';
import { Tags } from './tags.tsx';
import { Time } from './text.tsx';

/** Returns the handler, workflow or command name of a task. */
function taskName({ spec }: Pick<TaskSummary, 'spec'>): string {
  if (spec === undefined) return '…';
  if (spec.work.kind === 'command') return `$ ${spec.work.argv[0] ?? ''}`;
  return workflowName(spec.work.handler) ?? spec.work.handler;
}

/** Maximum number of tags per row. */
const TAGS_SHOWN = 3;

interface Props {
  readonly tasks: readonly TaskSummary[];
  /** The current filter, which tag links extend. */
  readonly filter: Filter;
  readonly selected: ReadonlySet<string>;
  readonly onSelect: (taskId: string) => void;
}

/** The task list. On small screens each row takes two lines. */
export function TaskTable({ tasks, filter, selected, onSelect }: Props) {
  const haveTags = tasks.some(({ spec }) => spec?.tags !== undefined);
  return (
    <table class="rows tasks">
      <thead>
        <tr>
          <th scope="col">
            <span class="visually-hidden">Selected</span>
          </th>
          <th scope="col">Submitted</th>
          <th scope="col">Handler</th>
          <th scope="col">Queue</th>
          <th scope="col">Status</th>
          <th scope="col" class="number">
            Attempts
          </th>
          <th scope="col" class="number">
            Duration
          </th>
          <th scope="col" class="worker">
            Worker
          </th>
          {haveTags && <th scope="col">Tags</th>}
        </tr>
      </thead>
      <tbody>
        {tasks.map((task) => (
          <Row key={task.taskId} task={task} isSelected={selected.has(task.taskId)} onSelect={onSelect}>
            {haveTags && (
              <td class="tagged" data-name="Tags">
                {task.spec?.tags && <Tags tags={task.spec.tags} filter={filter} most={TAGS_SHOWN} />}
              </td>
            )}
          </Row>
        ))}
      </tbody>
    </table>
  );
}

interface RowProps extends Pick<Props, 'onSelect'> {
  readonly task: TaskSummary;
  readonly isSelected: boolean;
  readonly children: ComponentChildren;
}

function Row({ task, isSelected, onSelect, children }: RowProps) {
  const { taskId, spec, submittedAt, startedAt, finishedAt, workerId, attempts, error } = task;
  const name = taskName(task);
  const isWorkflow = spec?.work.kind === 'handler' && workflowName(spec.work.handler) !== undefined;
  const took = startedAt !== undefined && finishedAt !== undefined ? durationText(finishedAt - startedAt) : '';
  return (
    <tr data-task={taskId} data-handler={spec?.work.kind === 'handler' ? spec.work.handler : undefined}>
      <td class="mark">
        <input
          type="checkbox"
          checked={isSelected}
          onChange={() => onSelect(taskId)}
          aria-label={`Select ${name} ${taskId}`}
        />
      </td>
      <td class="when">
        <Time at={submittedAt} />
      </td>
      <th scope="row">
        <a class="row-link" href={`/tasks/${taskId}`}>
          {name}
        </a>
        {isWorkflow && <span class="count"> workflow</span>}
        {error && <span class="subtext">{error.message}</span>}
      </th>
      <td class="queue" data-name="Queue">
        {spec?.queue ?? '…'}
      </td>
      <td class="stands">
        <State task={task} />
      </td>
      <td class="number" data-name="Attempts">
        {attempts === 0 ? '' : `${attempts}/${Math.max(attempts, spec?.retry.attemptsMax ?? 1)}`}
      </td>
      <td class="number" data-name="Duration">
        {took}
      </td>
      <td class="worker" data-name="Worker">
        {workerId}
      </td>
      {children}
    </tr>
  );
}
