import { isRecord } from '@reeve/base';
import { NOTICE_HANDLER } from '../cluster/notice.ts';
import { classifyWork, type HandlerCall, hasSensitiveSteps, parseWorkflowName } from '../lifecycle/workflow-handler.ts';
import { FALLBACK_HANDLER, type TaskSpec } from '../records/task.ts';
import type { TaskMasks } from './mask-value.ts';
import { ANY_KEY, type Declarations, findPathProblem } from './sensitive-paths.ts';
import { locateInSteps, traceWorkflow } from './trace-workflow.ts';

const NOTICE_MASKS: TaskMasks = {
  payload: [
    ['event', 'text'],
    ['event', 'data', 'result'],
    ['event', 'data', 'error', 'message'],
  ],
  result: [],
  published: [],
};

/** Returns the paths that the children of a task inherit, or undefined if it has none. */
export function listInheritedPaths(
  { work, sensitive = [] }: { readonly work: TaskSpec['work']; readonly sensitive?: TaskSpec['sensitive'] | undefined },
  declarations: Declarations = {},
): readonly string[] | undefined {
  if (work.kind === 'command') return undefined;
  const own = Object.hasOwn(declarations, work.handler)
    ? sensitive.concat(declarations[work.handler] ?? [])
    : sensitive;
  if (own.length === 0) return undefined;
  const keyPaths = own.map((path) => path.split('.'));
  const moved = classifyWork(work).kind === 'workflow' ? locateInSteps(work.payload, keyPaths) : [];
  return [...new Set([...own, ...moved.map(formatPath)])];
}

/** `*` stands for a key that a path cannot spell, and for all members of a value. */
function formatPath(keys: readonly string[]): string {
  return keys.map((key) => (key.includes('.') || findPathProblem([key]) ? ANY_KEY : key)).join('.') || ANY_KEY;
}

/** The paths that the workers of a namespace have declared. */
export class SensitiveHandlers {
  readonly declarations: Declarations;
  readonly #paths: ReadonlyMap<string, readonly string[]>;

  constructor(declarations: Declarations = {}) {
    this.declarations = declarations;
    this.#paths = new Map(Object.entries(declarations));
  }

  get isEmpty(): boolean {
    return this.#paths.size === 0;
  }

  /** Combines the paths of a task's spec and of its handler. Returns undefined if it has none. */
  findMasks({ work, sensitive }: Pick<TaskSpec, 'work' | 'sensitive'>): TaskMasks | undefined {
    if (work.kind === 'command') return undefined;
    if (work.handler === NOTICE_HANDLER) return this.isSensitiveNotice(work.payload) ? NOTICE_MASKS : undefined;
    return this.#findMasks(work, sensitive);
  }

  /** Whether the payload of a notification task may report a task with sensitive paths. */
  isSensitiveNotice(notice: unknown): boolean {
    const { sensitive, event } = isRecord(notice) ? notice : {};
    const handler = isRecord(event) && isRecord(event.data) ? event.data.handler : undefined;
    if (sensitive === true) return true;
    if (typeof handler !== 'string' || this.isEmpty) return false;
    return parseWorkflowName(handler) !== undefined || this.#listDeclared(handler).length > 0;
  }

  /** Returns a test of whether a handler's tasks may have other masks than before, or undefined if none has. */
  compare(earlier: SensitiveHandlers): ((handler: string) => boolean) | undefined {
    const names = new Set([...this.#paths.keys(), ...earlier.#paths.keys()]);
    const changed = [...names].filter((name) => `${this.#paths.get(name)}` !== `${earlier.#paths.get(name)}`);
    if (changed.length === 0) return undefined;
    // Match by prefix, because an index keeps only the start of a long handler name.
    return (handler) =>
      handler === NOTICE_HANDLER ||
      parseWorkflowName(handler) !== undefined ||
      changed.some((name) => name === FALLBACK_HANDLER || name.startsWith(handler));
  }

  #findMasks(call: HandlerCall, sensitive: unknown): TaskMasks | undefined {
    const work = classifyWork(call);
    if (work.kind === 'command' || (this.isEmpty && sensitive === undefined && !hasSensitiveSteps(call))) return;
    const declared = work.kind === 'workflow' ? [] : this.#listDeclared(String(call.handler));
    const listed = new Set([...declared, ...(Array.isArray(sensitive) ? sensitive : [])]);
    const own = [...listed].map((path) => String(path).split('.'));
    if (work.kind !== 'workflow') return own.length === 0 ? undefined : { payload: own, result: own, published: own };
    const findStepMasks = (task: Readonly<Record<string, unknown>>) => this.#findMasks(task, task.sensitive);
    return traceWorkflow(call.payload, { own, fanOut: work.fanOut, findStepMasks });
  }

  /** Nothing records which tasks a fallback handler has run, so its paths apply to all. */
  #listDeclared(handler: string): readonly string[] {
    return [...(this.#paths.get(handler) ?? []), ...(this.#paths.get(FALLBACK_HANDLER) ?? [])];
  }
}
