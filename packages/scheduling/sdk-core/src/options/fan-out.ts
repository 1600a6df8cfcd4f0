import {
  FAN_OUT_ITEMS_MAX,
  fanOutHandler,
  HOST_LABEL,
  isWorkflow,
  LABELS_MAX,
  programName,
  type TaskSpec,
  type Work,
} from '@reeve/tasks';
import { invalid, quoteValue, within } from '../submit/argument-checks.ts';
import { requireKnownOptions } from './known-options.ts';
import type { TaskOptions } from './submit-options.ts';
import { TASK_OPTIONS } from './task-options.ts';

/** The options that only the workflow gets. Its tasks inherit the tags and the encryption key. */
const OF_WORKFLOW = [
  'id',
  'delayMs',
  'runAt',
  'deadlineMs',
  'unique',
  'debounce',
  'tags',
  'notify',
  'retryOf',
  'encryptionKeyId',
  'trace',
];
/** The options that the workflow and each of its tasks get. All others apply only to the tasks. */
const OF_BOTH = ['queue', 'priority', 'startWithinMs', 'fairnessKey', 'retain'];
const OF_NEITHER = ['shards', 'eachHost', 'parallel'];

/** Whether the options ask for shards or a broadcast. @throws ReeveError `invalid_task` */
export function isFanOut({ shards, eachHost, parallel }: TaskOptions): boolean {
  if (eachHost !== undefined && typeof eachHost !== 'boolean')
    throw invalid(`Invalid eachHost ${quoteValue(eachHost)}.`, 'Use true or false.');
  if (shards !== undefined && eachHost === true)
    throw invalid('A task cannot have both "shards" and "eachHost".', 'Remove one of them.');
  if (shards !== undefined || eachHost === true) return true;
  if (parallel === undefined) return false;
  throw invalid('"parallel" requires "shards" or "eachHost".', 'To limit other tasks, use a concurrency key.');
}

/** Validates the option `shard`. @throws ReeveError `invalid_task` */
export function parseShard({ shard, shards, eachHost }: TaskOptions): Pick<TaskSpec, 'shard'> {
  if (shard === undefined) return {};
  if (typeof shard !== 'object' || shard === null)
    throw invalid(
      `Invalid shard ${quoteValue(shard)}.`,
      'Example: { index: 3, count: 64 }. To run all shards, use "shards".',
    );
  if (shards !== undefined || eachHost === true)
    throw invalid('"shard" cannot be combined with "shards" or "eachHost".', 'Remove one of them.');
  requireKnownOptions(shard, { of: '"shard"', known: ['index', 'count'], code: 'invalid_task' });
  const count = within(shard.count, { name: 'shard.count', min: 1, max: FAN_OUT_ITEMS_MAX });
  return { shard: { index: within(shard.index, { name: 'shard.index', min: 0, max: count - 1 }), count } };
}

/** Builds the request for the one-step workflow that runs `work` per shard or per host. @throws ReeveError `invalid_task` */
export function toFanOutRequest(options: TaskOptions, work: Work): TaskOptions & { handler: string; payload: unknown } {
  const { shards, parallel, on = {} } = options;
  const kind = shards === undefined ? 'hosts' : 'shards';
  if (isWorkflow({ work }))
    throw invalid(`A workflow cannot have "${kind === 'hosts' ? 'eachHost' : kind}".`, 'Set it on the task of a step.');
  if (kind === 'hosts' && Object.keys({ ...on, [HOST_LABEL]: '' }).length > LABELS_MAX)
    throw invalid(`A task with "eachHost" can require at most ${LABELS_MAX - 1} labels.`);
  const given = Object.entries(options).filter(
    ([name]) => Object.hasOwn(TASK_OPTIONS, name) && !OF_NEITHER.includes(name),
  );
  const ofTasks = Object.fromEntries(given.filter(([name]) => !OF_WORKFLOW.includes(name)));
  const ofWorkflow = Object.fromEntries(given.filter(([name]) => OF_WORKFLOW.includes(name) || OF_BOTH.includes(name)));
  const count = (value: number, name: string) => within(value, { name, min: 1, max: FAN_OUT_ITEMS_MAX });
  const { kind: _, ...call } = work.kind === 'handler' ? { ...work, payload: { $from: 'input' } } : work;
  const step = {
    task: { ...call, ...ofTasks },
    each: shards === undefined ? { $hosts: true } : { $shards: count(shards, 'shards') },
    ...(parallel !== undefined && { parallel: count(parallel, 'parallel') }),
  };
  const workflow = { steps: { [kind]: step }, onFailure: 'continue' };
  return {
    ...ofWorkflow,
    handler: fanOutHandler(kind, work.kind === 'handler' ? work.handler : programName(work)),
    payload: work.kind === 'handler' ? { workflow, input: work.payload } : { workflow },
  };
}
