import { sleep } from '@reeve/base/timers';
import { newTaskId, type RetryOptions, type StepSummary, type TaskHandle } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';
import {
  generateGraph,
  PAYMENT_SHAPES_FROM,
  REPLAYED_SHAPES_FROM,
  toHeldKey,
  toInput,
  toWorkflow,
  UNDO_SHAPES_FROM,
} from './graph.ts';
import { type Graph, isWait } from './graph-shape.ts';

const story = actionsOn<Client, Promise<unknown>>();

const SHAPES = Array.from({ length: 1.25 * PAYMENT_SHAPES_FROM }, (_, shape) => shape);
const RUNS_MAX = 6;
const LOOKS_MAX = 8;
const ANSWER_POLL_MS = 100;

/**
 * A generated workflow, which is retried until it succeeds. Runs count from 1.
 *
 * - `cancelRun` is cancelled after `cancelMs`. With `force=2`, the retry does not wait for the forced cancellation, but is
 *   repeated until it is accepted.
 * - `freshRun` starts over, and `fromRun` starts from the step at `fromStep`. Two calls at once begin `twiceRun`.
 * - Before `byIdRun`, the operator tries to retry a failed step alone. Before `deleteRun`, that of a succeeded step is deleted,
 *   with `deleteRaces` during the retry.
 * - `lookMs` reads the states of the steps at that interval, and after each run.
 * - `byFilter` cancels and retries by a tag that the whole family has, and in the end deletes the family.
 */
export const graphStory = story(
  {
    shape: SHAPES,
    cancelRun: [0, 0, 1, 1, 2, 2, 3],
    cancelMs: [5, 30, 80, 200, 400],
    force: [0, 0, 1, 2],
    freshRun: [0, 0, 0, 2, 3],
    fromRun: [0, 0, 2, 3],
    fromStep: [0, 1, 2],
    twiceRun: [0, 0, 2, 3],
    byIdRun: [0, 2, 2, 3],
    deleteRun: [0, 0, 0, 0, 2, 3],
    deleteRaces: [0, 1],
    lookMs: [0, 20, 60, 150, 400],
    byFilter: [0, 0, 0, 1],
  },
  async (client, params) => {
    const { shape, cancelRun, cancelMs, force, freshRun, fromRun, lookMs, byFilter } = params;
    const [id, graph] = [newTaskId(), generateGraph(shape)];
    const isReplayed = shape >= REPLAYED_SHAPES_FROM && shape < UNDO_SHAPES_FROM;
    const holder = isReplayed && (await client.reeve.submit('work', { ms: 1_000 }, { unique: toHeldKey(id) }));
    const workflow = await submit(client, { id, graph, shape, byFilter });
    const family = { client, graph, workflow };
    for (let run = 1; run <= RUNS_MAX; run += 1) {
      if (holder && run > 1) await client.finished(holder);
      if (run > 1) await retry(family, { ...params, run });
      if (run === cancelRun) {
        await sleep(cancelMs);
        const options = { force: force > 0 };
        await (byFilter ? client.changeFamily('cancel', workflow, options) : client.call('cancel', workflow, options));
        if (force === 2) continue;
      }
      const finished = client.finished(workflow);
      await Promise.all([lookMs > 0 && watch(family, { finished, lookMs }), approve(family, { finished, run })]);
      const { status } = await finished;
      if (status?.outcome === 'succeeded' && run >= Math.max(freshRun, fromRun)) break;
    }
    if (byFilter) await client.changeFamily('delete', workflow, {});
  },
);

interface Family {
  readonly client: Client;
  readonly graph: Graph;
  readonly workflow: TaskHandle;
}

interface Submission {
  readonly id: string;
  readonly graph: Graph;
  readonly shape: number;
  readonly byFilter: number;
}

function submit({ reeve }: Client, { id, graph, shape, byFilter }: Submission): Promise<TaskHandle> {
  const payload = { workflow: toWorkflow(graph, id), input: { shape, ...toInput(graph) } };
  const options = { id, ...(byFilter === 1 && { tags: { family: id } }) };
  // A submit reports the steps that can never run. Earlier releases accept them, so workers still meet such workflows.
  return /"(unsuccessful|skipped|version)"/.test(JSON.stringify(graph))
    ? reeve.submit('workflow:graph', payload, options)
    : reeve.workflows.submit('graph', payload.workflow, payload.input, options);
}

async function watch(
  { client, workflow }: Family,
  { finished, lookMs }: { readonly finished: Promise<unknown>; readonly lookMs: number },
): Promise<void> {
  const isOver = finished.then(() => true);
  for (let looks = 0; looks < LOOKS_MAX && !(await Promise.race([isOver, sleep(lookMs)])); looks += 1)
    await client.readSteps(workflow);
  await finished;
  await client.readSteps(workflow);
}

/** Answers the signal steps of a run. */
async function approve(
  { client, graph, workflow }: Family,
  { finished, run }: { readonly finished: Promise<unknown>; readonly run: number },
): Promise<void> {
  if (graph.nodes.every(({ kind }) => kind !== 'approval')) return;
  const isOver = finished.then(() => true);
  while (!(await Promise.race([isOver, sleep(ANSWER_POLL_MS)]))) {
    for (const wait of (await workflow.describe()).waits ?? []) {
      if (graph.nodes.some(({ name, kind }) => name === wait.name && kind === 'approval'))
        await client.answerStep(workflow, { wait, id: `${wait.name} ${run}` });
    }
  }
}

async function retry(family: Family, params: Readonly<Record<string, number>>): Promise<void> {
  const { client, graph, workflow } = family;
  const { run = 0, freshRun, fromRun, fromStep = 0, twiceRun, byIdRun, deleteRun, deleteRaces, byFilter } = params;
  const from =
    run === fromRun && run !== freshRun ? graph.nodes.filter((node) => !isWait(node))[fromStep]?.name : undefined;
  if (run === byIdRun) await retryFailedStep(family);
  const doomed = run === deleteRun ? await findStepTask(family, 'succeeded') : undefined;
  const deletion = doomed && client.change('delete', doomed);
  if (deleteRaces === 0) await deletion;
  const fresh = run === freshRun;
  const isSelected = byFilter === 1 && from === undefined;
  if (isSelected && (await client.changeFamily('retry', workflow, { fresh })).error === undefined) return;
  const calls = run === twiceRun ? 2 : 1;
  const retryUntilAccepted = async (options: RetryOptions) => {
    for (; ; await sleep(2)) {
      const answers = await Promise.all(Array.from({ length: calls }, () => client.retryAnyway(workflow, options)));
      const errors = answers.map(({ error }) => error);
      if (errors.some((error) => error !== 'task_not_finished')) return errors;
    }
  };
  const errors = await retryUntilAccepted({ fresh, from });
  if (errors.includes('task_not_resumable') && !errors.includes(undefined)) await retryUntilAccepted({ fresh: true });
  await deletion;
}

async function retryFailedStep(family: Family): Promise<void> {
  const task = await findStepTask(family, 'failed');
  if (task !== undefined) await family.client.call('retry', task);
}

/** Leaves out nested workflows and undone steps. */
async function findStepTask(family: Family, wanted: StepSummary['state']): Promise<TaskHandle | undefined> {
  const { client, graph, workflow } = family;
  await client.finished(workflow);
  const names = graph.nodes.flatMap(({ name, inner, undo }) => ((inner ?? undo) === undefined ? name : []));
  const steps = await client.readSteps(workflow);
  const { taskId } = steps.find(({ name, state, taskId }) => state === wanted && taskId && names.includes(name)) ?? {};
  return taskId && client.reeve.task(taskId);
}
