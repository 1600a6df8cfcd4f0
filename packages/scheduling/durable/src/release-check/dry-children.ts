import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { toHash } from '@reeve/attempts/journal/short-hash';
import { toPlainJson } from '@reeve/base/values';
import type { ChildActivity, ChildAnswer, ChildRequest, TaskReport } from '@reeve/sdk-core/in-handler';
import { childId } from '@reeve/task-store/child-id';
import { isWorkflow, type TaskId, type TaskSpec } from '@reeve/tasks';
import type { CheckedJournal, CheckedLink, ChildState, ReadChild } from './checked-task.ts';
import type { ChangedChild, NewCall } from './judge-replay.ts';

const POLLS_MAX = 100;

type Submit = Extract<ChildRequest, { readonly do: 'submit' }>;

export interface DryChildrenOptions {
  readonly taskId: TaskId;
  readonly journal: CheckedJournal;
  readonly readChild: ReadChild;
  readonly onNewCall: (call: Pick<NewCall, 'kind' | 'name'>) => void;
  /** Called when the replay asks for the state of a child. */
  readonly onAwait: (taskId: TaskId) => void;
}

/** Answers the requests of a replay about its children from what is stored. It submits and changes nothing. */
export class DryChildren {
  /** The children that the replay has submitted differently, by key, with a hash of each new request. */
  readonly changed = new Map<string, ChangedChild & { readonly hash: string }>();
  /** Why a child could not be read. */
  problem: string | undefined;
  readonly #options: DryChildrenOptions;
  readonly #links: ReadonlyMap<string, CheckedLink>;
  readonly #keys = new Map<TaskId, string>();
  readonly #polls = new Map<TaskId, number>();
  readonly #states = new Map<TaskId, Promise<ChildState>>();

  constructor(options: DryChildrenOptions) {
    this.#options = options;
    this.#links = new Map(options.journal.links.map((link) => [link.key, link]));
  }

  /** Resolves to undefined if a worker would have to write or to wait. */
  async answer(request: ChildRequest): Promise<ChildAnswer | undefined> {
    if (request.do === 'submit') return this.#submit(request);
    if (request.do === 'is_blocking') return { kind: 'done', value: false };
    if (request.do === 'read_activity') return { kind: 'done', value: this.#toActivity(request.knownKeys) };
    if (request.do === 'find_rewound_run') return { kind: 'done', value: this.#findRun(request.key) };
    if (!('taskId' in request)) return undefined;
    const { taskId } = request;
    if (request.do !== 'finished' && request.do !== 'describe')
      return void this.#options.onNewCall({ kind: 'change', name: this.#keys.get(taskId) ?? taskId });
    this.#options.onAwait(taskId);
    const child = await this.#read(taskId);
    if (child.kind === 'unreadable') return undefined;
    if (child.kind === 'missing')
      return { kind: 'failed', facts: { code: 'task_unknown', taskId }, message: `Task ${taskId} does not exist.` };
    const { spec, status } = child;
    if (request.do === 'finished') return status && { kind: 'done', value: status };
    // A loop that polls an unfinished child would never end.
    const polls = (this.#polls.get(taskId) ?? 0) + 1;
    this.#polls.set(taskId, polls);
    if (status === undefined && polls > POLLS_MAX) return undefined;
    const state = status?.outcome ?? 'running';
    const report: TaskReport = { taskId, state, spec, ...(status && { status }), attempts: [] };
    return { kind: 'done', value: report };
  }

  #findRun(key: string): number {
    return this.#links.get(key)?.run ?? this.#options.journal.childRun;
  }

  #toActivity(knownKeys: readonly string[]): ChildActivity {
    const { links, lastAttemptEndedAt } = this.#options.journal;
    const known = new Set(knownKeys);
    const last = links.findLast(({ key }) => !known.has(key));
    return { lastAttemptEndedAt, ...(last && { lastSubmitAt: last.submittedAt }) };
  }

  async #submit({ task, mark, childKey = '' }: Submit): Promise<ChildAnswer | undefined> {
    const { taskId: parent, journal, onNewCall } = this.#options;
    const key = mark !== undefined && 'key' in mark ? mark.key : childKey;
    const link = this.#links.get(key);
    if (link?.isJoined === true) return { kind: 'done', value: { taskId: link.taskId, how: 'joined' } };
    // Without a link, derive the child's id, because the migration does not know the keys of children.
    const given = mark ? (link?.taskId ?? childId({ taskId: parent, run: journal.childRun }, mark)) : task.id;
    const taskId = link?.taskId ?? (given as TaskId);
    const child = await this.#read(taskId);
    if (child.kind === 'missing' && link === undefined) onNewCall({ kind: 'child', name: key });
    else if (child.kind === 'missing') this.problem ??= `the child ${taskId} has been deleted`;
    if (child.kind !== 'found') return undefined;
    const what = given === taskId ? findChange(child.spec, task) : 'id';
    if (what !== undefined)
      this.changed.set(key, { key, what, hash: toHash(JSON.stringify([given, task.handler, task.payload])) });
    this.#keys.set(taskId, key);
    return { kind: 'done', value: { taskId, how: 'found' } };
  }

  #read(taskId: TaskId): Promise<ChildState> {
    return this.#states.getOrInsertComputed(taskId, async () => {
      const child = await this.#options.readChild(taskId);
      if (child.kind === 'unreadable') this.problem ??= child.reason;
      return child;
    });
  }
}

function findChange(spec: TaskSpec, task: Submit['task']): ChangedChild['what'] | undefined {
  const { work } = spec;
  // A sharded child is stored as a workflow.
  if (work.kind !== 'handler' || isWorkflow(spec)) return undefined;
  if (work.handler !== task.handler) return 'handler';
  // A debounced submit and a restart replace the payload.
  if (spec.unique !== undefined || 'restarted' in spec) return undefined;
  const { payload = null, payloadBlob } = work;
  const isSame = (given: unknown) =>
    payloadBlob === undefined
      ? isDeepStrictEqual(JSON.parse(JSON.stringify(payload)), JSON.parse(JSON.stringify(given)))
      : payload !== null || payloadBlob.sha256 === hash('sha256', JSON.stringify(given));
  // Releases before 2.0 stored a `Date` as its text, and left out an undefined property.
  return isSame(task.payload ?? null) || isSame(toPlainJson(task.payload ?? null)) ? undefined : 'payload';
}
