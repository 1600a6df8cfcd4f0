/* A payment with a fallback, whose retry can take the other branch. Random graphs rarely have that. */

import type { SeededRandom } from '@reeve/simulator';
import type { Graph, GraphNode } from './graph-shape.ts';

const STEP = { kind: 'task', after: [], run: 'succeeded', option: 'none', ms: 20, failingRuns: 0 } as const;
const UNDO = { ms: 20, failingRuns: 0 } as const;

/** Puts approvals before the payment, before the shipment or before the mail. A retry asks again behind an undone step, unless it has `keep`. */
export function addApprovals({ nodes, ...graph }: Graph, random: SeededRandom): Graph {
  const approved = nodes.flatMap((node): readonly GraphNode[] => {
    if (node.name === 'invoice' || !random.happens(node.name === 'card' ? 0.3 : 0.7)) return [node];
    const { afterAny, ...rest } = node;
    const name = `${node.name}-ok`;
    return [
      { ...STEP, name, kind: 'approval', after: node.after, ...(afterAny && { afterAny }) },
      { ...rest, after: [name] },
    ];
  });
  return { ...graph, nodes: approved };
}

export function drawPayment(random: SeededRandom): Graph {
  const draw = (name: string, undoChance: number): GraphNode => ({
    ...STEP,
    name,
    kind: random.pick(['task', 'task', 'task', 'each', 'durable'] as const),
    ...(random.happens(undoChance) && { undo: UNDO }),
  });
  const second = random.pick([
    { fallbackFor: 'card' },
    { fallbackFor: 'card', failingRuns: 1 },
    { when: { not: { step: 'card', is: 'succeeded' } } },
  ] as const);
  const nodes: readonly GraphNode[] = [
    {
      ...draw('card', 0.8),
      ...random.pick([{ failingRuns: 1 }, { failsInRun: 2 }]),
      ...('when' in second && { allowFailure: true }),
    },
    { ...draw('invoice', 0.3), ...second },
    { ...draw('ship', 0.2), afterAny: ['card', 'invoice'], failingRuns: random.pick([0, 0, 1]) },
    { ...STEP, name: 'mail', after: ['ship'], failingRuns: random.pick([1, 2]) },
  ];
  return { onFailure: random.pick(['stop', 'cancel', 'continue'] as const), version: 3, nodes };
}
