/* A generated workflow, in the form in which the checkers know it. */

export interface Graph {
  readonly onFailure: 'stop' | 'cancel' | 'continue';
  /** Default: 1. */
  readonly version?: 1 | 3;
  /** Each step follows its dependencies. */
  readonly nodes: readonly GraphNode[];
}

export interface GraphNode {
  readonly name: string;
  /**
   * `each` and `shards` run two parts at once, and `durable` runs them as consecutive children. `skipped` has a false
   * condition, `timeout` waits for a signal that is never sent, and `approval` for one that the client sends.
   */
  readonly kind: 'task' | 'each' | 'shards' | 'durable' | 'sleep' | 'skipped' | 'timeout' | 'approval' | 'nested';
  readonly after: readonly string[];
  readonly run: 'succeeded' | 'finished' | 'failed' | 'unsuccessful';
  readonly option: 'none' | 'unique' | 'refused' | 'serial' | 'once' | 'retries';
  readonly ms: number;
  /** Its last part fails in this many runs of the outermost workflow. */
  readonly failingRuns: number;
  /** It also fails in this run, counted from 1. */
  readonly failsInRun?: number;
  readonly inner?: Graph;
  /** Its undo step, which is named by `toUndoName`. */
  readonly undo?: Pick<GraphNode, 'ms' | 'failingRuns'>;
  /** Whether its undo step has the condition that its result exists. */
  readonly isGuarded?: boolean;
  readonly afterAny?: readonly string[];
  readonly fallbackFor?: string;
  readonly allowFailure?: true;
  readonly failuresMax?: number;
  readonly when?: Test;
  /** The results that its payload has under `saw`. */
  readonly reads?: readonly Read[];
  /** Its list, `parallel`, wait or `on` is a reference. */
  readonly readsInput?: true;
}

/** The result of the first of these steps that has one. An optional one is null otherwise. */
export interface Read {
  readonly from: readonly string[];
  readonly isOptional?: boolean;
}

export type Test =
  | { readonly holds: boolean }
  | { readonly step: string; readonly is: 'succeeded' | 'skipped' }
  | { readonly not: Test }
  | { readonly all: readonly Test[] }
  | { readonly any: readonly Test[] };

export const toUndoName = (name: string) => `${name}-undo`;

export const isWait = ({ kind }: GraphNode) => ['sleep', 'skipped', 'timeout', 'approval'].includes(kind);

export const findFallback = ({ nodes }: Graph, { name }: GraphNode) =>
  nodes.find(({ fallbackFor }) => fallbackFor === name);

export const mayFail = (graph: Graph, node: GraphNode) =>
  node.allowFailure === true || findFallback(graph, node) !== undefined;

export function listDependencies({ nodes }: Graph, node: GraphNode): readonly GraphNode[] {
  const { after, afterAny = [], fallbackFor, reads = [], when } = node;
  const names = [...after, ...afterAny, fallbackFor, ...reads.flatMap(({ from }) => from), ...listTested(when)];
  return nodes.filter(({ name }) => names.includes(name));
}

/** The steps that it depends on, directly or not. */
export function listUpstream(graph: Graph, node: GraphNode): readonly GraphNode[] {
  return [...new Set(listDependencies(graph, node).flatMap((other) => [other, ...listUpstream(graph, other)]))];
}

function listTested(test: Test | undefined): readonly string[] {
  if (test === undefined || 'holds' in test) return [];
  if ('step' in test) return [test.step];
  return 'not' in test ? listTested(test.not) : ('all' in test ? test.all : test.any).flatMap(listTested);
}
