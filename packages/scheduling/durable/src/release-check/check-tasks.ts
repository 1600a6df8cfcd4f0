import { chunk, type Deferred, deferred, messageOf } from '@reeve/base';
import type { ClientTls, Coordination } from '@reeve/client';
import { type EncryptionOptions, type Keys, openKeyring } from '@reeve/sdk-core/encryption';
import { ReeveError } from '@reeve/sdk-core/in-handler';
import { BlobClient, BlobError, listFolders, readAll, toRecordResult } from '@reeve/task-store';
import { findValue, Layout, type TaskId } from '@reeve/tasks';
import type { CheckedTask, ReadChild } from './checked-task.ts';
import { createChildReader } from './child-reader.ts';
import { loadValues } from './load-values.ts';
import type { ReleaseReport, ReleaseSelection } from './release-report.ts';
import { type LoadedRelease, ReleaseScope } from './release-scope.ts';
import { ReportBuilder } from './report-builder.ts';
import { type StoredTask, type TaskHead, TaskReader, type UnreadTask } from './task-reader.ts';
import { SEVERITIES, toUnchecked, toVerdict, type Verdict, withoutQuotes } from './verdict.ts';

const TASKS_PER_READ = 200;
const REPLAYS_MAX = 200;
/** The size of the tasks that are being replayed. A larger task is replayed alone. */
const REPLAY_BYTES_MAX = 32 * 1024 * 1024;
/** How often a task is replayed whose journal keeps changing. */
const ROUNDS_MAX = 3;
const UNKNOWN_HANDLER = '(unreadable)';

/** The new code, loaded in another process. */
export interface ReleaseRunner {
  /** Rejects if the files cannot be loaded. */
  load(readChild: ReadChild): Promise<LoadedRelease>;
  check(task: CheckedTask): Promise<Verdict>;
}

export interface CheckTasksOptions extends Omit<ReleaseSelection, 'handlers' | 'replayTimeoutMs'> {
  /** Without its key, an encrypted task counts as unchecked. */
  readonly encryption?: EncryptionOptions | undefined;
  readonly client: Coordination;
  readonly root: string | undefined;
  readonly tls?: ClientTls | undefined;
  readonly runner: ReleaseRunner;
}

/**
 * A failing verdict. It is reported only if the task is unchanged when read again, because the task may have been
 * running.
 */
interface Suspect {
  readonly verdict: Verdict;
  readonly version: string;
  readonly rounds: number;
}

/** Checks the unfinished tasks of a namespace against a release. It only reads. */
export async function checkTasks(options: CheckTasksOptions): Promise<ReleaseReport> {
  const { client, root, tls, runner } = options;
  const layout = new Layout(root);
  const blobs = new BlobClient({ run: (work) => work(client), layout, tls });
  const keys = openKeyring(options.encryption);
  const release = await runner.load(createChildReader({ client, layout, blobs, keys }));
  // Sync first, because this server may lag behind the leader.
  await client.sync(layout.root || '/');
  const [workerIds = []] = await listFolders(client, [layout.workers]);
  const records = await readAll(
    client,
    workerIds.map((workerId) => layout.worker(workerId)),
  );
  const workers = records.flatMap((record) => findValue(toRecordResult('worker', record)) ?? []);
  const scope = new ReleaseScope({ ...options, release, workers });
  return new Scan({ ...options, reader: new TaskReader(client, layout), scope, blobs, keys }).run();
}

interface ScanOptions extends CheckTasksOptions {
  readonly reader: TaskReader;
  readonly scope: ReleaseScope;
  readonly blobs: BlobClient;
  readonly keys: Keys | undefined;
}

/** Reads the next tasks while the runner replays the last ones. */
class Scan {
  readonly #options: ScanOptions;
  readonly #report = new ReportBuilder();
  #suspects = new Map<TaskId, Suspect>();
  #replays = 0;
  #replayBytes = 0;
  #replayEnded: Deferred<void> | undefined;
  #failure: { readonly error: unknown } | undefined;
  #done = 0;
  #total = 0;

  constructor(options: ScanOptions) {
    this.#options = options;
  }

  async run(): Promise<ReleaseReport> {
    const { reader, onProgress } = this.#options;
    if (onProgress !== undefined) for await (const { length } of reader.listUnfinished()) this.#total += length;
    onProgress?.({ done: 0, total: this.#total });
    for await (const taskIds of reader.listUnfinished()) {
      await this.#start(taskIds, new Map());
      if (this.#suspects.size >= TASKS_PER_READ) await this.#confirm();
    }
    for (;;) {
      await this.#until(() => this.#replays === 0);
      if (this.#suspects.size === 0) return this.#report.build();
      await this.#confirm();
    }
  }

  #confirm(): Promise<void> {
    const suspects = this.#suspects;
    this.#suspects = new Map();
    return this.#start([...suspects.keys()], suspects);
  }

  /** Resolves when each of the tasks is judged or being replayed. */
  async #start(taskIds: readonly TaskId[], suspects: ReadonlyMap<TaskId, Suspect>): Promise<void> {
    const { reader, signal } = this.#options;
    for (const batch of chunk(taskIds, TASKS_PER_READ)) {
      signal?.throwIfAborted();
      for await (const heads of reader.readHeads(batch)) {
        const wanted = heads.filter((head) => this.#admit(head));
        for await (const stored of reader.readJournals(wanted)) {
          if (stored.kind === 'stored') await this.#startReplay(stored, suspects.get(stored.task.taskId));
          else this.#finishUnread(stored);
        }
      }
    }
  }

  /** Judges the tasks that need no replay. */
  #admit(head: TaskHead | UnreadTask): head is TaskHead {
    if (head.kind !== 'found') {
      this.#finishUnread(head);
      return false;
    }
    const decision = this.#options.scope.classify(head.spec, {
      hasJournal: head.journal !== undefined,
      isHosted: head.journal?.record.isHosted,
    });
    if (decision === 'ignore') {
      this.#report.ignore();
      this.#advance();
    } else if (decision !== 'replay') this.#finish(head, decision);
    return decision === 'replay';
  }

  async #startReplay({ task, version, bytes }: StoredTask, suspect: Suspect | undefined): Promise<void> {
    if (suspect?.version === version) return this.#finish(task, suspect.verdict);
    const rounds = (suspect?.rounds ?? 0) + 1;
    if (rounds > ROUNDS_MAX) return this.#finish(task, toVerdict('advancing', 'are running too fast to be checked'));
    await this.#until(
      () => this.#replays === 0 || (this.#replays < REPLAYS_MAX && this.#replayBytes + bytes <= REPLAY_BYTES_MAX),
    );
    this.#replays += 1;
    this.#replayBytes += bytes;
    void this.#replay(task)
      .then((verdict) => {
        const severity = SEVERITIES[verdict.kind];
        if (severity === 'ok' || severity === 'note') this.#finish(task, verdict);
        else this.#suspects.set(task.taskId, { verdict, version, rounds });
      })
      .catch((error: unknown) => {
        this.#failure ??= { error };
      })
      .then(() => {
        this.#replays -= 1;
        this.#replayBytes -= bytes;
        this.#replayEnded?.resolve();
      });
  }

  async #replay(task: CheckedTask): Promise<Verdict> {
    try {
      const verdict = this.#options.runner.check(await loadValues(task, this.#options));
      return task.spec.encryptionKeyId === undefined ? verdict : Promise.resolve(verdict).then(withoutQuotes);
    } catch (error) {
      if (!(error instanceof BlobError || error instanceof ReeveError)) throw error;
      return toUnchecked(messageOf(error));
    }
  }

  async #until(holds: () => boolean): Promise<void> {
    while (this.#failure === undefined && !holds()) {
      this.#replayEnded = deferred();
      await this.#replayEnded.promise;
    }
    this.#options.signal?.throwIfAborted();
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #finishUnread(task: UnreadTask): void {
    if (task.kind === 'unreadable')
      this.#report.add({ handler: task.handler ?? UNKNOWN_HANDLER, taskId: task.taskId }, toUnchecked(task.reason));
    this.#advance();
  }

  #finish({ taskId, spec: { work } }: Pick<CheckedTask, 'taskId' | 'spec'>, verdict: Verdict): void {
    this.#report.add({ handler: work.kind === 'handler' ? work.handler : '', taskId }, verdict);
    this.#advance();
  }

  #advance(): void {
    this.#done += 1;
    this.#options.onProgress?.({ done: this.#done, total: Math.max(this.#done, this.#total) });
  }
}
