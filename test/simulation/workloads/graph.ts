import type { WorkflowDefinition } from '@reeve/sdk';
import { SeededRandom } from '@reeve/simulator';
import type { Payload } from '../history.ts';

/** A generated workflow, in the form in which the checker knows it. */
export interface Graph {
  readonly onFailure: 'stop' | 'cancel' | 'continue';
  readonly nodes: readonly GraphNode[];
}

export interface GraphNode {
  readonly name: string;
  /** `each` and `shards` run two parts at once, and `durable` runs them as consecutive children. `skipped` has a false condition. */
  readonly kind: 'task' | 'each' | 'shards' | 'durable' | 'sleep' | 'skipped' | 'nested';
  readonly after: readonly string[];
  readonly run: 'succeeded' | 'finished' | 'unsuccessful';
  readonly option: keyof ReturnType<typeof listOptions>;
  readonly ms: number;
  /** Its last part fails in this many runs of the outermost workflow. */
  readonly failingRuns: number;
  readonly inner?: Graph;
  /** Its undo step, which is named by `toUndoName`. */
  readonly undo?: Pick<GraphNode, 'ms' | 'failingRuns'>;
}

export const FAILING_RUNS_MAX = 2;
const DEPTH_MAX = 2;
/** From this shape on, a workflow is replayed after outcomes that have left no task. */
export const REPLAYED_SHAPES_FROM = 10_000;
/** From this shape on, steps have undo steps instead. */
export const UNDO_SHAPES_FROM = 15_000;
export const toUndoName = (name: string) => `${name}-undo`;
/** Another task holds this deduplication key during the first second of a workflow. */
export const toHeldKey = (path: string) => `held-${path.split('/')[0]}`;

/** The same `shape` always gives the same graph. */
export function generateGraph(shape: number): Graph {
  const random = new SeededRandom(shape, 'graph');
  const graph = drawGraph(random, 0);
  if (shape < REPLAYED_SHAPES_FROM) return graph;
  if (shape >= UNDO_SHAPES_FROM) return addUndoSteps(graph, random);
  const plain = graph.nodes.filter(({ run }) => run === 'succeeded');
  const [refused, skipped] = [random.pick(plain), random.pick(plain)];
  const nodes = graph.nodes.map((node): GraphNode => {
    const { inner: _, ...flat } = node;
    if (node === refused) return { ...flat, kind: 'task', option: 'refused' };
    return node === skipped ? { ...flat, kind: 'skipped' } : node;
  });
  const long = { name: 'z', kind: 'task', after: [], run: 'succeeded', option: 'none', failingRuns: 0 } as const;
  return { ...graph, nodes: [...nodes, { ...long, ms: 3_500 }] };
}

function addUndoSteps(graph: Graph, random: SeededRandom): Graph {
  const nodes = graph.nodes.map((node): GraphNode => {
    const undo = { ms: random.pick([1, 20, 150, 150, 2_300]), failingRuns: random.pick([0, 0, 0, 0, 1, 2]) };
    return {
      ...node,
      ...(node.inner && { inner: addUndoSteps(node.inner, random) }),
      ...(node.kind !== 'sleep' && random.happens(0.6) && { undo }),
    };
  });
  return { ...graph, nodes };
}

function drawGraph(random: SeededRandom, depth: number): Graph {
  const names = ['a', 'b', 'c', 'd', 'e'].slice(0, random.pick(depth === 0 ? [3, 4, 5] : [2, 3]));
  const nested = depth < DEPTH_MAX ? (['nested', 'nested'] as const) : [];
  const nodes = names.map((name, at): GraphNode => {
    const kind = random.pick(['task', 'task', 'task', 'each', 'shards', 'durable', 'sleep', ...nested] as const);
    const after = names.slice(0, at).filter(() => random.happens(0.5));
    const isCleanUp = after.length > 0 && random.happens(0.35);
    const options = kind === 'nested' || kind === 'durable' ? [] : (['once', 'retries'] as const);
    return {
      ...{ name, kind, after },
      run: isCleanUp ? random.pick(['finished', 'finished', 'unsuccessful'] as const) : 'succeeded',
      option: random.pick(['none', 'none', 'unique', 'serial', ...options] as const),
      // The longest time suspends the workflow.
      ms: random.happens(0.06) ? 2_300 : random.pick([1, 20, 150]),
      failingRuns: random.happens(0.25) ? random.pick([1, FAILING_RUNS_MAX]) : 0,
      ...(kind === 'nested' && { inner: drawGraph(random, depth + 1) }),
    };
  });
  return { onFailure: random.pick(['stop', 'cancel', 'continue'] as const), nodes };
}

/** @param path the id of the outermost workflow and the names of the enclosing steps, joined with `/` */
export function toWorkflow({ onFailure, nodes }: Graph, path: string): WorkflowDefinition {
  const steps = nodes.map((node) => {
    const { name, after, run } = node;
    return [name, { ...(after.length > 0 && { after, run }), ...toStep(node, `${path}/${name}`) }];
  });
  const undoSteps = nodes.flatMap(({ name, kind, undo }) => {
    const payload = {
      ...undo,
      node: `${path}/${toUndoName(name)}`,
      ...(kind === 'each' && { part: { $from: 'item' } }),
    };
    return undo === undefined ? [] : [[toUndoName(name), { undoes: name, task: { handler: 'work', payload } }]];
  });
  return { onFailure, steps: Object.fromEntries([...steps, ...undoSteps]) };
}

function toStep({ kind, option, ms, failingRuns, inner }: GraphNode, node: string): object {
  if (kind === 'sleep') return { sleep: ms };
  if (kind === 'skipped') return { sleep: ms, when: { value: 1, equals: 2 } };
  const payload: Payload = { node, ms, failingRuns };
  const part = { $from: 'item' };
  const options = listOptions(node)[option];
  const task = { handler: kind === 'durable' ? 'stages' : 'work', payload, ...options };
  if (inner !== undefined)
    return { task: { ...task, handler: 'workflow:inner', payload: { workflow: toWorkflow(inner, node) } } };
  if (kind === 'shards') return { task: { ...task, shards: 2 } };
  if (kind !== 'each') return { task };
  const unique = option === 'unique' && { unique: { $concat: [node, part] } };
  return { each: [0, 1], task: { ...task, payload: { ...payload, part }, ...unique } };
}

function listOptions(path: string) {
  const key = path.replaceAll('/', '-');
  return {
    none: {},
    unique: { unique: key },
    // biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
    refused: { unique: { key: toHeldKey(path), then: 'refuse' } },
    serial: { keys: [`serial:${key}`] },
    once: { repeat: 'once' },
    retries: { retries: 1, backoffMs: 1 },
  };
}
