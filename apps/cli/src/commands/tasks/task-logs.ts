import { CliError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { withFleets } from '@reeve/command/fleet-access';
import { clientTls } from '@reeve/command/input/tls-files';
import { count } from '@reeve/command/output/format';
import {
  AttemptLogs,
  countStartedAttempts,
  type LogPart,
  type LogSources,
  locateAttempt,
  readArchivedLog,
  streamAttemptLog,
} from '@reeve/console/task-logs';
import type { TaskReport } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { taskIdOf } from '@reeve/sdk/requests';
import { decryptRecord, type Keys, keepEncrypted } from '@reeve/sdk-core/encryption';
import { findRecordedAttempt, isSuspended, splitAttempts } from '@reeve/tasks/resumptions';
import { LogPrinter } from '../../output/log-printer.ts';

export interface RawTaskLogs {
  readonly follow?: true;
  readonly attempt?: number;
}

/** `reeve tasks logs`: reads the log from the worker while it has it, then from history, and otherwise the stored tail. */
export async function taskLogs(context: Context, id: string, raw: RawTaskLogs): Promise<ExitCode> {
  const { output, signal } = context;
  const taskId = taskIdOf(id);
  return withReeve(context, async (reeve) => {
    // The offsets of a log refer to its stored tail.
    const task = keepEncrypted(reeve).task(taskId);
    const initial = await task.describe({ signal });
    const started = splitAttempts(initial).attempts;
    if (raw.attempt !== undefined && raw.attempt > started) throw noSuchAttempt(taskId, started);
    const access = {
      workers: () => reeve.workers({ signal }),
      token: () => withFleets(context, (fleets) => fleets.ensureToken()),
      ...clientTls(context.settings.tls),
    };
    const { keyring } = getSession(reeve).connection;
    const log = new TaskLogView(context, keyring, {
      task,
      logs: new AttemptLogs(access, taskId),
      archive: (report, attempt) => readArchivedLog(reeve, { report, attempt }, signal),
    });
    for (let attempt = raw.attempt ?? Math.max(1, started); ; attempt += 1) {
      const report = await log.show(attempt, raw.follow === true ? 'to its end' : 'so far');
      if (report === undefined) return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
      output.note(describeAttempt(await decryptRecord(keyring, report, 'keep'), attempt));
      const isFinished = report.status !== undefined && attempt >= splitAttempts(report).attempts;
      if (raw.follow !== true || raw.attempt !== undefined || isFinished) return EXIT_CODES.ok;
    }
  });
}

class TaskLogView {
  readonly #context: Context;
  readonly #sources: LogSources;
  readonly #keys: Keys | undefined;
  readonly #printer: LogPrinter;

  constructor(context: Context, keys: Keys | undefined, sources: LogSources) {
    this.#keys = keys;
    this.#context = context;
    this.#sources = sources;
    this.#printer = new LogPrinter(context.output, sources.task.taskId);
  }

  /** Prints the log of an attempt. Returns the task report from before the last read, or undefined if interrupted. */
  async show(attempt: number, until: 'so far' | 'to its end'): Promise<TaskReport | undefined> {
    const parts = streamAttemptLog(this.#sources, {
      attempt,
      until,
      decrypt: { keys: this.#keys },
      signal: this.#context.signal,
    });
    for (;;) {
      const next = await parts.next();
      if (next.done !== true) {
        await this.#print(attempt, next.value);
        continue;
      }
      if (next.value !== undefined) await this.#printer.end(attempt);
      return next.value;
    }
  }

  async #print(attempt: number, part: LogPart): Promise<void> {
    const { output } = this.#context;
    if (part.kind === 'gap') output.note(`${count(part.bytes, 'byte')} of output were dropped here`);
    else if (part.kind === 'end_only') output.note(`Only the end of the output of attempt ${attempt} is stored.`);
    else await this.#printer.print(attempt, part.bytes);
  }
}

function noSuchAttempt(taskId: string, started: number): CliError {
  const facts = { code: 'not_found', taskId } as const;
  return new CliError(facts, `Attempt not found: task ${taskId} has had ${count(started, 'attempt')}`);
}

function describeAttempt(report: TaskReport, attempt: number): string {
  const recorded = findRecordedAttempt(report, attempt);
  const { state, workerId } = locateAttempt(report, recorded);
  if (state === 'waiting') return `Attempt ${attempt} has not started yet`;
  if (state === 'running') return `Attempt ${attempt} is running on ${workerId}. Pass --follow to stream its output.`;
  const latest = countStartedAttempts(report);
  if (recorded > latest) return `The task finished (${report.state}) before an attempt started`;
  if (recorded === latest && isSuspended(report))
    return `Attempt ${attempt} is suspended. Pass --follow to wait for more.`;
  const past = report.attempts.find((one) => one.attempt === recorded);
  const how = past === undefined || past.code === 'succeeded' ? '' : `: ${past.message ?? past.code}`;
  if (report.status === undefined) return `Attempt ${attempt} finished${how}; the task ${describeNextAttempt(report)}`;
  return `Attempt ${attempt}${how}; task ${report.state}`;
}

function describeNextAttempt(report: TaskReport): string {
  if (isSuspended(report)) return 'is suspended';
  const { attempts } = splitAttempts(report);
  return report.assignment === undefined ? 'is waiting for a retry' : `is running attempt ${attempts}`;
}
