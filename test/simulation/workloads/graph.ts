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
  /** `each` and `shards` run two parts at once, and `durable` runs them as consecutive children. */
  readonly kind: 'task' | 'each' | 'shards' | 'durable' | 'sleep' | 'nested';
  readonly after: readonly string[];
  readonly run: 'succeeded' | 'finished' | 'unsuccessful';
  readonly option: keyof ReturnType<typeof listOptions>;
  readonly ms: number;
  /** Its last part fails in this many runs of the outermost workflow. */
  readonly failingRuns: number;
  readonly inner?: Graph;
}

export const FAILING_RUNS_MAX = 2;
const DEPTH_MAX = 2;

/** The same `shape` always gives the same graph. */
export function generateGraph(shape: number): Graph {
  return drawGraph(new SeededRandom(shape, 'graph'), 0);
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
  return { onFailure, steps: Object.fromEntries(steps) };
}

function toStep({ kind, option, ms, failingRuns, inner }: GraphNode, node: string): object {
  if (kind === 'sleep') return { sleep: ms };
  const payload: Payload = { node, ms, failingRuns };
  const part = { $from: 'item' };
  const options = listOptions(node.replaceAll('/', '-'))[option];
  const task = { handler: kind === 'durable' ? 'stages' : 'work', payload, ...options };
  if (inner !== undefined)
    return { task: { ...task, handler: 'workflow:inner', payload: { workflow: toWorkflow(inner, node) } } };
  if (kind === 'shards') return { task: { ...task, shards: 2 } };
  if (kind !== 'each') return { task };
  const unique = option === 'unique' && { unique: { $concat: [node, part] } };
  return { each: [0, 1], task: { ...task, payload: { ...payload, part }, ...unique } };
}

function listOptions(key: string) {
  return {
    none: {},
    unique: { unique: key },
    serial: { keys: [`serial:${key}`] },
    once: { repeat: 'once' },
    retries: { retries: 1, backoffMs: 1 },
  };
}
