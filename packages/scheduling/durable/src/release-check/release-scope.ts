import { quoteValue, ReeveError } from '@reeve/sdk-core/in-handler';
import { FALLBACK_HANDLER, isWorkflow, RELEASE_LABEL, type TaskSpec, type WorkerRecord } from '@reeve/tasks';
import type { RunOptionsByHandler } from '../hosts/run-options.ts';
import type { ReleaseSelection } from './release-report.ts';
import { toVerdict, type Verdict } from './verdict.ts';

const NAMES_CHARACTERS_MAX = 2_000;

/** The handlers that the files of a release export. */
export interface LoadedRelease {
  readonly handlers: readonly string[];
  readonly runOptions: RunOptionsByHandler;
}

type Worker = Pick<WorkerRecord, 'handlers' | 'queues'>;

interface JournalFacts {
  readonly hasJournal: boolean;
  readonly isHosted?: boolean | undefined;
}

export interface ReleaseScopeOptions extends Pick<ReleaseSelection, 'queues' | 'only' | 'ignore'> {
  readonly release: LoadedRelease;
  /** The workers that are running. */
  readonly workers: readonly Worker[];
}

/** Decides from its spec whether the new release would get a task, and whether that takes a replay to judge. */
export class ReleaseScope {
  readonly #options: ReleaseScopeOptions;
  readonly #handlers: ReadonlySet<string>;
  /** The queues in which the release is expected to have a handler for every task. */
  readonly #queues: ReadonlySet<string>;
  /** The workers that have no handler in common with the release, and so belong to other applications. */
  readonly #foreign: readonly Worker[];

  /** @throws ReeveError `invalid_argument` */
  constructor(options: ReleaseScopeOptions) {
    const { release, workers, queues, only = [] } = options;
    this.#options = options;
    this.#handlers = new Set(release.handlers);
    const unknown = only.find((name) => !this.#handlers.has(name));
    if (unknown !== undefined && !this.#handlers.has(FALLBACK_HANDLER)) {
      const advice = `They export: ${release.handlers.join(', ').slice(0, NAMES_CHARACTERS_MAX)}.`;
      throw new ReeveError({ code: 'invalid_argument', advice }, `The files have no handler ${quoteValue(unknown)}.`);
    }
    const isReplaced = ({ handlers }: Worker) => handlers.some((name) => this.#handlers.has(name));
    this.#foreign = workers.filter((worker) => !isReplaced(worker));
    const declared = Object.values(release.runOptions).flatMap(({ start }) => start?.queue ?? []);
    const served = workers.filter(isReplaced).flatMap((worker) => worker.queues);
    this.#queues = new Set(queues ?? ['default', ...declared, ...served]);
  }

  classify(spec: TaskSpec, { hasJournal, isHosted }: JournalFacts): Verdict | 'replay' | 'ignore' {
    const { work, queue } = spec;
    const { queues, only, ignore, release } = this.#options;
    if (work.kind !== 'handler' || isWorkflow(spec)) return 'ignore';
    const { handler } = work;
    if (only?.includes(handler) === false || ignore?.includes(handler) || queues?.includes(queue) === false)
      return 'ignore';
    const isExported = this.#handlers.has(handler);
    if (!isExported && !this.#queues.has(queue)) return 'ignore';
    if (!isExported && isHosted === true)
      return toVerdict('served_elsewhere', 'are not checked: their handler is in another language');
    const pin = spec.pinnedTo ?? spec.on?.[RELEASE_LABEL];
    if (pin !== undefined) return toVerdict('pinned', `are pinned to the release ${quoteValue(pin)}`);
    if (!isExported && this.#isServedElsewhere(handler, queue))
      return toVerdict('served_elsewhere', 'have a handler that only the workers of another application offer');
    const used = isExported ? handler : FALLBACK_HANDLER;
    if (release.runOptions[used]?.durable === true) return 'replay';
    if (this.#handlers.has(used) && !hasJournal) return 'ignore';
    return isExported
      ? toVerdict('handler_not_durable', 'would fail: the handler is no longer durable')
      : toVerdict('handler_missing', 'would find no worker: the release does not have this handler');
  }

  #isServedElsewhere(handler: string, queue: string): boolean {
    return this.#foreign.some(
      ({ handlers, queues }) =>
        queues.includes(queue) && (handlers.includes(handler) || handlers.includes(FALLBACK_HANDLER)),
    );
  }
}
