import { isRecord } from '@reeve/base';
import { classifyWork, type HandlerCall, parseWorkflowName } from '../lifecycle/workflow-handler.ts';

/** Stands for the signals of a nested workflow whose definition comes from a reference. It is not a valid name. */
const UNKNOWN = '*';

/** Separates the step of a nested workflow from the name of a wait inside it. */
export const WAIT_PATH_SEPARATOR = '/';

/** A step that waits for a signal, or runs a workflow that has such a step at any depth. */
export interface SignalReceiver {
  readonly step: string;
  readonly signals: readonly string[];
  readonly isNested: boolean;
  /** Whether it runs one workflow per item. */
  readonly isFanOut: boolean;
}

/** Lists the steps of a workflow that can receive signals. Any other work has none. */
export function listSignalReceivers(work: Parameters<typeof classifyWork>[0]): readonly SignalReceiver[] {
  const found = classifyWork(work);
  if (found.kind !== 'workflow' || found.fanOut !== undefined) return [];
  return listStepReceivers(((work as HandlerCall).payload as { readonly workflow: unknown }).workflow);
}

/** The same for the definition of a workflow. */
export function listStepReceivers(workflow: unknown): readonly SignalReceiver[] {
  const steps = isRecord(workflow) && isRecord(workflow.steps) ? Object.entries(workflow.steps) : [];
  return steps.flatMap(([step, definition]) => {
    const { signal, task, each } = isRecord(definition) ? definition : ({} as Record<string, unknown>);
    const isNested = isRecord(task);
    const signals = isNested ? listNestedSignals(task) : [signal].flat().filter((name) => typeof name === 'string');
    return signals.length === 0 ? [] : { step, signals, isNested, isFanOut: each !== undefined };
  });
}

export function acceptsSignal({ signals }: SignalReceiver, name: string): boolean {
  return signals.includes(name) || signals.includes(UNKNOWN);
}

export function hasNestedReceivers(work: Parameters<typeof classifyWork>[0]): boolean {
  return listSignalReceivers(work).some(({ isNested }) => isNested);
}

function listNestedSignals(task: HandlerCall): readonly string[] {
  const { handler, payload } = task;
  if (typeof handler !== 'string' || parseWorkflowName(handler) === undefined || !isRecord(payload)) return [];
  if ('$from' in payload || (isRecord(payload.workflow) && '$from' in payload.workflow)) return [UNKNOWN];
  return [...new Set(listSignalReceivers(task).flatMap(({ signals }) => signals))];
}
