import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel, type Point } from '@dagrejs/dagre';
import type { WorkflowStep } from '@reeve/console/answers';
import { useMemo } from 'preact/hooks';
import { durationText, numberText } from '../components/text/format.ts';
import { StatusIcon } from '../components/text/status.tsx';
import { type Filter, tasksHref } from '../data/address.ts';
import type { Run } from './model/run-events.ts';
import {
  countFailedTasks,
  countStepTasks,
  describeDependencies,
  describeRole,
  stepStatus,
} from './model/workflow-steps.ts';

const NODE = { width: 168, height: 54 };
const MARGIN = 2;

/** A workflow's steps as a graph from left to right, with their current status. */
export function WorkflowGraph({ run, steps }: { readonly run: Run; readonly steps: readonly WorkflowStep[] }) {
  const { task, family } = run;
  // A workflow whose steps have a `step` tag of their own marks its tasks with `reeve.step`.
  const tag = family?.children.some(({ spec }) => spec?.tags?.['reeve.step']) ? 'tag.reeve.step' : 'tag.step';
  // The shape of a workflow never changes, so only the statuses are redrawn.
  const { nodes, edges, width, height } = useMemo(() => layOut(steps), [task.taskId]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard.
    <div class="card graph" tabIndex={0}>
      <div style={{ width: `${width}px`, height: `${height}px` }}>
        <svg width={width} height={height} aria-hidden="true">
          <marker id="arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
            <path d="M0 0L8 4L0 8z" />
          </marker>
          {edges.map(({ path, dashes }) => (
            <path key={path} class="edge" stroke-dasharray={dashes} d={path} marker-end="url(#arrow)" />
          ))}
        </svg>
        <ul>
          {steps.map((step) => (
            <Node
              key={step.name}
              step={step}
              filter={{ parent: task.taskId, [tag]: step.name }}
              centre={nodes.get(step.name)}
            />
          ))}
        </ul>
      </div>
    </div>
  );
}

interface NodeProps {
  readonly step: WorkflowStep;
  /** Selects the step's tasks. */
  readonly filter: Filter;
  readonly centre: Point | undefined;
}

function Node({ step, filter, centre: { x, y } = { x: 0, y: 0 } }: NodeProps) {
  const { name, after, mayFail, undone, kept, taskId, startedAt, finishedAt, tasks } = step;
  const count = countStepTasks(step);
  const status = stepStatus(step);
  const failures = count > 1 && status === 'failed' ? countFailedTasks(step) : 0;
  const share = `${numberText(failures || (tasks.succeeded ?? 0))} of ${numberText(count)}`;
  const word = failures > 0 ? `${share} failed` : status === 'open' ? 'pending' : status;
  const href = count > 1 ? tasksHref(filter) : taskId && `/tasks/${taskId}`;
  const took = startedAt !== undefined && finishedAt !== undefined ? durationText(finishedAt - startedAt) : undefined;
  const extra = count > 1 ? failures === 0 && share : took;
  const remark = undone ? 'undone' : kept ? 'kept' : step.state === 'failed' && mayFail ? 'allowed' : extra;
  const box = { left: x - NODE.width / 2, top: y - NODE.height / 2, ...NODE };
  const style = Object.fromEntries(Object.entries(box).map(([side, pixels]) => [side, `${pixels}px`]));
  return (
    <li class="node" data-status={status} style={style} title={step.message ?? describeRole(step) ?? name}>
      <strong>{href === undefined ? name : <a href={href}>{name}</a>}</strong>
      <span class="subtext">
        <StatusIcon is={status} /> {word}
        {remark && ` · ${remark}`}
      </span>
      {after.length > 0 && <span class="visually-hidden">, {describeDependencies(step)}</span>}
    </li>
  );
}

function layOut(steps: readonly WorkflowStep[]) {
  const graph = new Graph<GraphLabel, NodeLabel, EdgeLabel>().setGraph({
    rankdir: 'LR',
    nodesep: 16,
    ranksep: 44,
    marginx: MARGIN,
    marginy: MARGIN,
  });
  // Nodes are numbered because the library keys plain objects by id, and a step may be named "constructor".
  const ids = new Map(steps.map(({ name }, at) => [name, `step${at}`]));
  const idOf = (name: string) => ids.get(name) ?? '';
  for (const { name } of steps) graph.setNode(idOf(name), { ...NODE });
  const dashes = new Map<string, string | undefined>();
  for (const step of steps) {
    for (const before of step.undoes ? [step.undoes] : step.after) {
      graph.setEdge(idOf(before), idOf(step.name), {});
      dashes.set(`${idOf(before)} ${idOf(step.name)}`, chooseDashes(step, before));
    }
  }
  layout(graph);
  const styles = graph.edges().map(({ v, w }) => dashes.get(`${v} ${w}`));
  const centreOf = (id: string): Point => graph.node(id) as Point;
  const routes = graph.edges().map((edge) => {
    // Every second point lies in a column of nodes. Passing it horizontally keeps the edge clear of them.
    const passed = (graph.edge(edge).points ?? []).slice(1, -1).filter((_, at) => at % 2 === 1);
    return [centreOf(edge.v), ...passed, centreOf(edge.w)];
  });
  // The library's bounds cover only the nodes, but an edge may pass above or below all of them.
  const { width = 0, height = 0 } = graph.graph();
  const ys = routes.flat().map(({ y }) => y);
  const top = ys.reduce((least, y) => Math.min(least, y - MARGIN), 0);
  const bottom = ys.reduce((most, y) => Math.max(most, y + MARGIN), height);
  const shift = ({ x, y }: Point): Point => ({ x, y: y - top });
  return {
    nodes: new Map(steps.map(({ name }) => [name, shift(centreOf(idOf(name)))])),
    edges: routes.map((route, at) => ({ path: toPath(route.map(shift)), dashes: styles[at] })),
    width,
    height: bottom - top,
  };
}

/** An edge that is followed after a failure is dashed, and one of several alternatives is dotted. */
function chooseDashes({ undoes, fallbackFor, afterAny }: WorkflowStep, before: string): string | undefined {
  if (before === undoes || before === fallbackFor) return '4 3';
  return afterAny?.includes(before) ? '1 3' : undefined;
}

/** Joins the centres of consecutive columns with curves that stay in the gaps between the columns. */
function toPath(centres: readonly Point[]): string {
  const half = NODE.width / 2;
  const parts = centres.map(({ x, y }, at) => {
    const from = centres[at - 1];
    if (from === undefined) return `M${x + half} ${y}`;
    const middle = (from.x + x) / 2;
    return `H${from.x + half}C${middle} ${from.y} ${middle} ${y} ${x - half} ${y}`;
  });
  return parts.join('');
}
