import { sleep } from '@reeve/base/timers';
import { newTaskId } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';
import { generateGraph, REPLAYED_SHAPES_FROM, toHeldKey, toWorkflow, UNDO_SHAPES_FROM } from './graph.ts';

const story = actionsOn<Client, Promise<unknown>>();

const SHAPES = Array.from({ length: 2 * UNDO_SHAPES_FROM }, (_, shape) => shape);
const RUNS_MAX = 6;

/**
 * A generated workflow, which is retried until it succeeds. Runs count from 1: `cancelRun` is cancelled after `cancelMs`,
 * `freshRun` starts over, and `fromRun` starts from the step at `fromStep`. With `force=2`, the retry does not wait for
 * the forced cancellation, but is repeated until it is accepted.
 */
export const graphStory = story(
  {
    shape: SHAPES,
    cancelRun: [0, 1, 1, 2, 2, 3],
    cancelMs: [5, 30, 80, 200, 400],
    force: [0, 0, 1, 2],
    freshRun: [0, 0, 0, 2, 3],
    fromRun: [0, 0, 2, 3],
    fromStep: [0, 1, 2],
  },
  async (client, { shape, cancelRun, cancelMs, force, freshRun, fromRun, fromStep }) => {
    const [id, graph] = [newTaskId(), generateGraph(shape)];
    const isReplayed = shape >= REPLAYED_SHAPES_FROM && shape < UNDO_SHAPES_FROM;
    const holder = isReplayed && (await client.reeve.submit('work', { ms: 1_000 }, { unique: toHeldKey(id) }));
    const payload = { workflow: toWorkflow(graph, id), input: { shape } };
    // A submit reports the steps that can never run. Earlier releases accept them, so workers still meet such workflows.
    const workflow = JSON.stringify(graph).includes('"unsuccessful"')
      ? await client.reeve.submit('workflow:graph', payload, { id })
      : await client.reeve.workflows.submit('graph', payload.workflow, payload.input, { id });
    const from = graph.nodes.filter(({ kind }) => kind !== 'sleep' && kind !== 'skipped')[fromStep]?.name;
    for (let run = 1; run <= RUNS_MAX; run += 1) {
      if (holder && run > 1) await client.finished(holder);
      const options = { fresh: run === freshRun, from: run === fromRun ? from : undefined };
      while (run > 1 && (await client.retryWorkflow(workflow, options)).error === 'task_not_finished') await sleep(2);
      if (run === cancelRun) await sleep(cancelMs).then(() => client.call('cancel', workflow, { force: force > 0 }));
      if (run === cancelRun && force === 2) continue;
      const { status } = await client.finished(workflow);
      if (status?.outcome === 'succeeded' && run >= Math.max(freshRun, fromRun)) return;
    }
  },
);
