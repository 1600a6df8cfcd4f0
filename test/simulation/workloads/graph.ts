import type { WorkflowDefinition } from '@reeve/sdk';
import { SeededRandom } from '@reeve/simulator';
import type { Payload } from '../history.ts';
import { addBranches } from './graph-branches.ts';
import { addApprovals, drawPayment } from './graph-payments.ts';
import { type Graph, type GraphNode, isWait, type Read, type Test, toUndoName } from './graph-shape.ts';

export const FAILING_RUNS_MAX = 2;
const DEPTH_MAX = 2;
const LAST = { name: 'z', kind: 'task', after: [], run: 'succeeded', option: 'none', failingRuns: 0 } as const;
/** From this shape on, a workflow is replayed after outcomes that have left no task. */
export const REPLAYED_SHAPES_FROM = 10_000;
/** From this shape on, steps have undo steps instead. */
export const UNDO_SHAPES_FROM = 15_000;
/** From this shape on, workflows branch, and every third has undo steps too. */
const BRANCHING_SHAPES_FROM = 30_000;
/** From this shape on, a workflow is a payment with two branches. */
export const PAYMENT_SHAPES_FROM = 120_000;
/** From this shape on, the payment has signal steps. */
const APPROVAL_SHAPES_FROM = 130_000;
/** Another task holds this deduplication key during the first second of a workflow. */
export const toHeldKey = (path: string) => `held-${path.split('/')[0]}`;

/** The same `shape` always gives the same graph. */
export function generateGraph(shape: number): Graph {
  const random = new SeededRandom(shape, 'graph');
  if (shape >= APPROVAL_SHAPES_FROM) return addApprovals(drawPayment(random), random);
  if (shape >= PAYMENT_SHAPES_FROM) return drawPayment(random);
  const graph = drawGraph(random, 0);
  if (shape < REPLAYED_SHAPES_FROM) return graph;
  if (shape >= BRANCHING_SHAPES_FROM) {
    const { nodes, ...rest } = addBranches(graph, random);
    // A late failure makes a retry meet the failures that the run has tolerated.
    const branching = { ...rest, nodes: shape % 2 === 0 ? [...nodes, { ...LAST, ms: 600, failingRuns: 1 }] : nodes };
    return shape % 3 === 0 ? addUndoSteps(branching, random) : branching;
  }
  if (shape >= UNDO_SHAPES_FROM) {
    const undoable = addUndoSteps(graph, random);
    return shape % 4 === 2 ? addGuards(undoable) : undoable;
  }
  const plain = graph.nodes.filter(({ run }) => run === 'succeeded');
  const [refused, skipped] = [random.pick(plain), random.pick(plain)];
  const nodes = graph.nodes.map((node): GraphNode => {
    const { inner: _, ...flat } = node;
    if (node === refused) return { ...flat, kind: 'task', option: 'refused' };
    return node === skipped ? { ...flat, kind: 'skipped' } : node;
  });
  return { ...graph, nodes: [...nodes, { ...LAST, ms: 3_500 }] };
}

function addUndoSteps(graph: Graph, random: SeededRandom): Graph {
  const nodes = graph.nodes.map((node): GraphNode => {
    const undo = { ms: random.pick([1, 20, 150, 150, 2_300]), failingRuns: random.pick([0, 0, 0, 0, 1, 2]) };
    const nested = { ...node, ...(node.inner && { inner: addUndoSteps(node.inner, random) }) };
    return !isWait(node) && random.happens(0.6) ? { ...withoutUnique(nested), undo } : nested;
  });
  return { ...graph, nodes };
}

function addGuards(graph: Graph): Graph {
  const isGuarded = ({ undo, kind, run }: GraphNode) => undo !== undefined && kind === 'task' && run === 'succeeded';
  return { ...graph, nodes: graph.nodes.map((node) => (isGuarded(node) ? { ...node, isGuarded: true } : node)) };
}

/** A submit rejects a deduplication key in a step that has an undo step. */
function withoutUnique(node: GraphNode): GraphNode {
  const inner = node.inner && { ...node.inner, nodes: node.inner.nodes.map(withoutUnique) };
  return { ...node, ...(inner && { inner }), ...(node.option === 'unique' && { option: 'none' }) };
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
export function toWorkflow({ onFailure, version, nodes }: Graph, path: string): WorkflowDefinition {
  const steps = nodes.map((node) => {
    const { name, after, run, afterAny, fallbackFor, allowFailure, failuresMax, when } = node;
    const flow = Object.entries({ afterAny, fallbackFor, allowFailure, failuresMax, when: when && toCondition(when) });
    const given = Object.fromEntries(flow.filter(([, value]) => value !== undefined));
    return [name, { ...(after.length > 0 && { after, run }), ...given, ...toStep(node, `${path}/${name}`) }];
  });
  const undoSteps = nodes.flatMap(({ name, kind, undo, isGuarded }) => {
    const guard = isGuarded && { when: { value: { $from: name }, exists: true } };
    const payload = {
      ...undo,
      node: `${path}/${toUndoName(name)}`,
      ...(kind === 'each' && { part: { $from: 'item' } }),
    };
    return undo === undefined
      ? []
      : [[toUndoName(name), { undoes: name, ...guard, task: { handler: 'work', payload } }]];
  });
  return { version: version ?? 1, onFailure, steps: Object.fromEntries([...steps, ...undoSteps]) };
}

/** The input that the steps of a workflow read. */
export function toInput({ version }: Graph): object | undefined {
  return version && { yes: true, no: false, parts: [0, 1], lanes: 2, host: 'w1' };
}

function toStep(
  { name, kind, option, ms, failingRuns, failsInRun, inner, reads, readsInput }: GraphNode,
  node: string,
): object {
  const waitMs = readsInput ? { $from: 'input.waitMs', default: ms } : ms;
  if (kind === 'sleep') return { sleep: waitMs };
  if (kind === 'timeout') return { signal: 'never', timeout: waitMs };
  if (kind === 'approval') return { signal: name };
  if (kind === 'skipped') return { sleep: ms, when: { value: 1, equals: 2 } };
  const payload: Payload = {
    node,
    ms,
    failingRuns,
    ...(failsInRun && { failsInRun }),
    ...(reads && { saw: reads.map(toReference) }),
  };
  const part = { $from: 'item' };
  const options = {
    ...listOptions(node)[option],
    ...(readsInput && { on: { 'reeve.host': { $from: 'input.host' } } }),
  };
  const task = { handler: kind === 'durable' ? 'stages' : 'work', payload, ...options };
  if (inner !== undefined) {
    const run = { workflow: toWorkflow(inner, node), ...(inner.version && { input: { $from: 'input' } }) };
    return { task: { ...task, handler: 'workflow:inner', payload: run } };
  }
  if (kind === 'shards') return { task: { ...task, shards: 2 } };
  if (kind !== 'each') return { task };
  const unique = option === 'unique' && { unique: { $concat: [node, part] } };
  const items = readsInput ? { each: { $from: 'input.parts' }, parallel: { $from: 'input.lanes' } } : { each: [0, 1] };
  return { ...items, task: { ...task, payload: { ...payload, part }, ...unique } };
}

function toReference({ from: [first, ...others], isOptional = false }: Read): object {
  if (others.length > 0) return { $from: first, default: toReference({ from: others, isOptional }) };
  return { $from: first, ...(isOptional && { default: null }) };
}

function toCondition(test: Test): object {
  if ('holds' in test) return { value: { $from: test.holds ? 'input.yes' : 'input.no' }, equals: true };
  if ('step' in test) return { value: { $from: `steps.${test.step}.outcome` }, equals: test.is };
  if ('not' in test) return { not: toCondition(test.not) };
  return 'all' in test ? { all: test.all.map(toCondition) } : { any: test.any.map(toCondition) };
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
