import type { TaskCounts } from '@reeve/console/run-answers';
import type { TaskReport } from '@reeve/sdk';
import { Section } from '../components/layout/section.tsx';
import { FactCard } from '../components/panels/facts.tsx';
import { durationText, numberText } from '../components/text/format.ts';
import { HandlerLink, ScheduleLink } from '../components/text/name-links.tsx';
import { Tags } from '../components/text/tags.tsx';
import { isWorkflow } from '../components/text/task-name.ts';
import { Time } from '../components/text/text.tsx';
import { type Filter, tasksHref, toQuery } from '../data/address.ts';
import { useQuery } from '../data/use-query.ts';

/** A task's options, origin and related tasks. */
export function RunFacts({ task: { taskId, spec, status, retried } }: { readonly task: TaskReport }) {
  const reruns = useLinkedTasks({ retryOf: taskId });
  const { work, retry, priority, timeoutMs, repeat, keys, memoryMb, tags, schedule, unique, trace, shard } = spec;
  return (
    <Section title="Details">
      <FactCard
        of={[
          [
            'Handler',
            work.kind === 'handler' && !isWorkflow(work) ? <HandlerLink key="h" name={work.handler} /> : undefined,
          ],
          ['Retries', retry.attemptsMax === 1 ? undefined : `Up to ${numberText(retry.attemptsMax - 1)}`],
          ['Timeout', timeoutMs === 0 ? undefined : durationText(timeoutMs)],
          ['Priority', priority],
          ['Fairness key', linkTasks('fairnessKey', spec.fairnessKey)],
          ['Encryption key', spec.encryptionKeyId],
          ['Start within', spec.startWithinMs && durationText(spec.startWithinMs)],
          ['Deadline', spec.deadlineMs && durationText(spec.deadlineMs)],
          ['Delivery', repeat === 'once' ? 'At most once' : undefined],
          ['Tags', tags && <Tags key="g" tags={tags} />, 'wide'],
          ['Concurrency keys', keys && <Keys key="k" keys={keys} />, 'wide'],
          ['Order', spec.keepOrder && 'Kept during retries'],
          ['Rate limit cost', listPairs(spec.cost)],
          ['Deduplication key', unique?.key],
          ['Pinned to', linkTasks('pinnedTo', spec.pinnedTo)],
          ['Required labels', listPairs(spec.on)],
          ['Resources', listPairs(spec.needs)],
          ['Memory', memoryMb && `${numberText(memoryMb)} MiB`],
          ['Shard', shard && `Index ${shard.index} of ${shard.count}`],
          ['Event', spec.event],
          ['Schedule', schedule && <ScheduleLink key="s" name={schedule.name} />],
          ['Submitted by', spec.by],
          ['Host', status?.host],
          ['Release', linkTasks('release', status?.release)],
          ['Trace', trace?.traceparent.split('-')[1], 'wide'],
          ['Parent', spec.parent && <TaskLink key="p" taskId={spec.parent} />, 'wide'],
          ['Rerun of', spec.retryOf && <TaskLink key="o" taskId={spec.retryOf} />, 'wide'],
          ['Reruns', reruns],
          ['Retried at', retried && <Time key="r" at={retried.at} />],
          ['Retried by', retried?.by],
          ['Cancelled by', status?.cancellation?.by],
          ['Cancellation reason', status?.cancellation?.reason, 'wide'],
        ]}
      />
    </Section>
  );
}

function listPairs(pairs: Readonly<Record<string, string | number>> | undefined): string | undefined {
  return (
    pairs &&
    Object.entries(pairs)
      .map(([name, value]) => `${name}=${value}`)
      .join(', ')
  );
}

/** Each concurrency key links to the unfinished tasks that share it. */
function Keys({ keys }: { readonly keys: readonly string[] }) {
  return (
    <ul class="tags">
      {keys.map((key) => (
        <li key={key}>
          <a class="tag" href={tasksHref({ state: ['waiting', 'running'], key })}>
            {key}
          </a>
        </li>
      ))}
    </ul>
  );
}

function TaskLink({ taskId }: { readonly taskId: string }) {
  return <a href={`/tasks/${taskId}`}>task {taskId}</a>;
}

/** Returns a link to the matching tasks with counts by state, or `undefined` when there are none. */
function useLinkedTasks(filter: Filter) {
  const read = useQuery<TaskCounts>(`/tasks/counts?archived=true&${toQuery(filter)}`);
  if (read.is !== 'ready' || read.data.tasks === 0) return undefined;
  const states = Object.entries(read.data.states)
    .filter(([, tasks]) => tasks > 0)
    .map(([state, tasks]) => `${numberText(tasks)} ${state}`);
  return <a href={tasksHref(filter)}>{states.join(', ')}</a>;
}

/** Links a value to the tasks that share it. */
function linkTasks(field: string, value: string | undefined) {
  return value && <a href={tasksHref({ [field]: value })}>{value}</a>;
}
