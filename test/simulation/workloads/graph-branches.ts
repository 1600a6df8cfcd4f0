/* Adds conditions, references, joins and tolerated failures to a generated workflow. */

import type { SeededRandom } from '@reeve/simulator';
import type { Graph, GraphNode, Read, Test } from './graph-shape.ts';

export function addBranches({ onFailure, nodes }: Graph, random: SeededRandom): Graph {
  const version = random.pick([1, 3, 3] as const);
  const drawn: GraphNode[] = [];
  for (const plain of nodes) {
    const node = { ...plain, ...(plain.inner && { inner: addBranches(plain.inner, random) }) };
    const fallback = version === 3 && random.happens(0.4) ? toFallback(node, drawn, random) : undefined;
    drawn.push(fallback ?? addFlow(addOptions(node, version, random), { version, earlier: drawn }, random));
  }
  const replaced = drawn.map(({ fallbackFor }) => fallbackFor);
  const makeFail = (node: GraphNode) => ({ ...node, failingRuns: random.pick([0, 1, 1, 2]) });
  const failing = drawn.map((node) => (replaced.includes(node.name) || node.allowFailure ? makeFail(node) : node));
  return { onFailure, version, nodes: failing };
}

function toFallback(node: GraphNode, earlier: readonly GraphNode[], random: SeededRandom): GraphNode | undefined {
  const candidates = earlier.filter(
    ({ name, run, allowFailure }) =>
      run === 'succeeded' && !allowFailure && earlier.every(({ fallbackFor }) => fallbackFor !== name),
  );
  if (candidates.length === 0) return undefined;
  return { ...node, after: [], run: 'succeeded', fallbackFor: random.pick(candidates).name };
}

function addOptions(node: GraphNode, version: 1 | 3, random: SeededRandom): GraphNode {
  const { kind, run } = node;
  const isBranching = version === 3;
  if (isBranching && kind === 'sleep' && random.happens(0.4)) return { ...node, kind: 'timeout', allowFailure: true };
  return {
    ...node,
    ...(run !== 'succeeded' && random.happens(0.4) && { run: 'failed' }),
    ...(kind === 'each' && random.happens(0.5) && { failuresMax: 1, failingRuns: random.pick([1, 2]) }),
    ...(isBranching && random.happens(0.2) && { allowFailure: true }),
    ...(isBranching && random.happens(0.3) && { readsInput: true }),
  };
}

interface Place {
  readonly version: 1 | 3;
  readonly earlier: readonly GraphNode[];
}

function addFlow(node: GraphNode, place: Place, random: SeededRandom): GraphNode {
  const { version, earlier } = place;
  const isOrdinary = version === 3 && node.run === 'succeeded';
  const pairs = earlier.flatMap(({ name, fallbackFor }) => (fallbackFor === undefined ? [] : [[fallbackFor, name]]));
  const branches = pairs.at(-1) ?? node.after;
  const afterAny = isOrdinary && branches.length > 1 && random.happens(0.6) ? branches : [];
  const sources = earlier.filter(({ kind }) => kind === 'task' || kind === 'each').map(({ name }) => name);
  const reads = (node.kind === 'task' || node.kind === 'each' ? sources : [])
    .filter(() => random.happens(0.5))
    .map((name): Read => {
      const isOptional = !isOrdinary || afterAny.includes(name) || random.happens(0.4);
      return isOptional ? { from: [name], isOptional } : { from: [...new Set([name, random.pick(sources)])] };
    })
    .filter(({ from, isOptional }) => isOptional || !from.some((name) => afterAny.includes(name)));
  return {
    ...node,
    after: node.after.filter((name) => !afterAny.includes(name)),
    ...(afterAny.length > 0 && { afterAny }),
    ...(reads.length > 0 && { reads }),
    ...(random.happens(0.3) && { when: drawTest(place, random) }),
  };
}

function drawTest(place: Place, random: SeededRandom, depth = 0): Test {
  const draw = () => drawTest(place, random, depth + 1);
  if (place.version === 3 && depth < 2 && random.happens(0.4))
    return random.pick([
      () => ({ not: draw() }),
      () => ({ all: [draw(), draw()] }),
      () => ({ any: [draw(), draw()] }),
    ])();
  const steps = place.earlier.filter(({ kind }) => kind !== 'sleep');
  if (steps.length === 0 || random.happens(0.4)) return { holds: random.happens(0.5) };
  return { step: random.pick(steps).name, is: random.pick(['succeeded', 'succeeded', 'skipped'] as const) };
}
