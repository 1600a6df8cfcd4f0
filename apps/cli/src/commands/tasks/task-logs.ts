import { AttemptLogs, attemptText, type LogPart, type LogSources, placeOf, startedOf } from '@reeve/console/task-logs';
import type { TaskReport } from '@reeve/sdk';
import { taskIdOf } from '@reeve/sdk/requests';
import { CliError } from '../../cli-error.ts';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { fleetToken } from '../../fleets/fleet-access.ts';
import { count } from '../../output/format.ts';
import { LogPrinter } from '../../output/log-printer.ts';

/** The options of `reeve tasks logs`, as commander gives them. */
export interface RawTaskLogs {
  readonly follow?: true;
  readonly attempt?: number;
}

/** `reeve tasks logs`: what a task writes, from its workers as long as they have it, and else what its record keeps. */
export async function taskLogs(context: Context, id: string, raw: RawTaskLogs): Promise<ExitCode> {
  const { output, signal } = context;
  const taskId = taskIdOf(id);
  return withReeve(context, async (reeve) => {
    const task = reeve.task(taskId);
    const started = startedOf(await task.describe({ signal }));
    if (raw.attempt !== undefined && raw.attempt > started) throw noSuchAttempt(taskId, started);
    const access = { workers: () => reeve.workers({ signal }), token: () => fleetToken(context) };
    const log = new ShownLog(context, { task, logs: new AttemptLogs(access, taskId) });
    for (let attempt = raw.attempt ?? Math.max(1, started); ; attempt += 1) {
      const report = await log.show(attempt, raw.follow === true ? 'to its end' : 'so far');
      if (report === undefined) return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
      output.note(remarkOn(report, attempt));
      const isFinished = report.status !== undefined && attempt >= startedOf(report);
      if (raw.follow !== true || raw.attempt !== undefined || isFinished) return EXIT_CODES.ok;
    }
  });
}

/** The log of a task while it is printed. */
class ShownLog {
  readonly #context: Context;
  readonly #sources: LogSources;
  readonly #printer: LogPrinter;

  constructor(context: Context, sources: LogSources) {
    this.#context = context;
    this.#sources = sources;
    this.#printer = new LogPrinter(context.output, sources.task.taskId);
  }

  /** Prints what an attempt writes, and says how the task stood before the last look; undefined when it was called off. */
  async show(attempt: number, until: 'so far' | 'to its end'): Promise<TaskReport | undefined> {
    const parts = attemptText(this.#sources, { attempt, until, signal: this.#context.signal });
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
    if (part.kind === 'gap') output.note(`${count(part.bytes, 'byte')} in between are not kept`);
    else if (part.kind === 'end_only') output.note(`only the end of what attempt ${attempt} wrote is kept`);
    else await this.#printer.print(attempt, part.bytes);
  }
}

function noSuchAttempt(taskId: string, started: number): CliError {
  const facts = { code: 'not_found', exitCode: EXIT_CODES.notFound, taskId } as const;
  return new CliError(facts, `task ${taskId} has had ${started === 0 ? 'no attempt yet' : count(started, 'attempt')}`);
}

function remarkOn(report: TaskReport, attempt: number): string {
  const { state, workerId } = placeOf(report, attempt);
  if (state === 'waiting') return `attempt ${attempt} has not started yet`;
  if (state === 'running') return `attempt ${attempt} runs on ${workerId}: --follow shows what comes`;
  if (attempt > startedOf(report)) return `the task ended ${report.state} before an attempt had started`;
  const past = report.attempts.find((one) => one.attempt === attempt);
  const how = past === undefined || past.code === 'succeeded' ? '' : `: ${past.message ?? past.code}`;
  if (report.status === undefined) return `attempt ${attempt} is over${how}; the task ${waitsOrRuns(report)}`;
  return `attempt ${attempt}${how}; the task ended ${report.state}`;
}

function waitsOrRuns({ assignment }: TaskReport): string {
  return assignment === undefined ? 'waits for the next' : `runs again, as attempt ${assignment.attempt}`;
}
