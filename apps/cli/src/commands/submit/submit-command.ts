import type { Readable } from 'node:stream';
import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { duration } from '@reeve/command/input/duration';
import { readPayload } from '@reeve/command/input/json-input';
import type { TaskRequest } from '@reeve/sdk';
import type { CliCommand } from '../action.ts';
import { waitForElection } from './election-wait.ts';
import { type RawSubmitSignal, readSubmitSignal, signalFlags } from './submit-signal.ts';
import { toSubmittedId } from './submitted-id.ts';
import { type RawTaskOptions, submitFlags, toSubmitOptions } from './task-options.ts';
import { type RawWork, withWork, workFlags } from './work-options.ts';

interface RawSubmit extends RawTaskOptions, RawWork, RawSubmitSignal {
  readonly from?: string;
  readonly wait?: true;
  readonly waitTimeout?: number;
}

/** A parsed command line: options, operands before "--", and the user command after it. */
export interface SubmitLine {
  readonly raw: RawSubmit;
  readonly words: readonly string[];
  readonly command: readonly string[] | undefined;
}

/** `reeve submit`. */
export function addSubmit(program: CliCommand): void {
  const submitCommand = program
    .command('submit')
    .summary('Enqueue a task, a command, or a file of tasks')
    .description('Enqueue a task and print its id. Once the id is printed, the task is stored durably.')
    .usage('[options] HANDLER | -- COMMAND [ARG…] | --from FILE')
    .nameArgument('handler', '[handler...]', 'Handler to run')
    .with(withWork)
    .option('--from <file>', 'Submit one task per line of an NDJSON file, or - for standard input')
    .option('-w, --wait', 'Wait for the task and print its result; exits with 1 unless it succeeds')
    .option('--wait-timeout <duration>', 'Like --wait, but exits with 124 after this time', duration);
  for (const option of [...submitFlags(), ...signalFlags()]) submitCommand.addOption(option);
  submitCommand
    .examples(
      `reeve submit resize --payload '{"file": "a.png", "width": 200}' --wait`,
      'reeve submit resize --payload @order.json --queue images --retries 3 --timeout 5m',
      'reeve submit --once -- convert a.png a.jpg',
      'reeve submit train --on gpu=yes --memory 8G',
      `reeve submit --shell 'ls "$0" | wc -l' --wait -- /tmp`,
      `reeve submit bill --payload '{"invoice": 42}' --unique invoice-42`,
      `reeve submit chat --unique chat-42 --signal message --signal-payload '"Hello"'`,
      'reeve submit train --needs cpu=4 --needs gpu=1 --start-within 1h',
      'reeve submit reindex --shards 64 --parallel 8',
      'reeve submit --each-host -- ./prune.sh',
      'reeve submit --from tasks.ndjson --wait',
      'make-tasks | reeve submit --from - --json > ids.ndjson',
    )
    .run(submit);
}

async function submit(context: Context, words: readonly string[], raw: RawSubmit): Promise<ExitCode> {
  const line = { raw, words, command: context.line };
  const isWaiting = raw.wait === true || raw.waitTimeout !== undefined;
  const wait = isWaiting ? { signal: context.signal, timeoutMs: raw.waitTimeout } : undefined;
  if (raw.from !== undefined)
    return (await import('./submit-from.ts')).submitFrom(context, requireFileOnly(line), wait);
  const request = await buildRequest(line, process.stdin);
  const submitSignalled = await readSubmitSignal(raw, request);
  return withReeve(
    context,
    async (reeve) => {
      const [task] = submitSignalled
        ? [await submitSignalled(reeve)]
        : await reeve.submitAll([request], { signal: context.signal });
      if (task === undefined) return EXIT_CODES.failed;
      if (task.joined) context.output.note('A task with the same deduplication key already exists; using that task.');
      if (wait !== undefined) return (await import('./await-task.ts')).awaitTask(context, { task, wait });
      await context.output.show(toSubmittedId(task), () => task.taskId);
      return EXIT_CODES.ok;
    },
    waitForElection(context),
  );
}

/** Builds the request for a single task. @throws CliError `usage` if the arguments describe no task, or several */
export async function buildRequest({ raw, words, command }: SubmitLine, stdin: Readable): Promise<TaskRequest> {
  const options = toSubmitOptions(raw);
  const [handler, ...more] = words;
  if (more.length > 0)
    throw usageError(`Unexpected argument ${quote(more[0] ?? '')}`, 'Put a command after "--": reeve submit -- ls -l');
  if (command === undefined && raw.shell === undefined) {
    if (handler === undefined)
      throw usageError('Nothing to submit', 'Pass a handler name, or a command after "--". See "reeve submit --help".');
    refuse(raw, ['cwd', 'env'], 'applies only to commands, not to handlers');
    const payload = raw.payload === undefined ? null : await readPayload(raw.payload, stdin);
    return { ...options, handler, payload };
  }
  if (handler !== undefined)
    throw usageError(`Cannot submit both handler ${quote(handler)} and a command`, 'Remove one of them.');
  if (command?.length === 0) throw usageError('Missing command after "--"');
  refuse(raw, ['payload'], 'applies only to handlers, not to commands');
  return {
    ...options,
    argv: command ?? [],
    ...(raw.shell === undefined ? {} : { shell: raw.shell }),
    ...(raw.cwd === undefined ? {} : { cwd: raw.cwd }),
    ...(raw.env === undefined ? {} : { env: raw.env }),
  };
}

/** Returns the `--from` file. Per-task options belong in its lines. */
export function requireFileOnly({ raw, words, command }: SubmitLine): string {
  if (words.length > 0 || command !== undefined)
    throw usageError('--from cannot be combined with a handler or command');
  const given = new Map(Object.entries(raw));
  const perTask = [...workFlags(), ...submitFlags(), ...signalFlags()].find(
    (option) => given.has(option.attributeName()) && option.negate === (given.get(option.attributeName()) === false),
  );
  if (perTask !== undefined) {
    throw usageError(`${perTask.long} cannot be combined with --from`, 'Set it in each line of the file.');
  }
  return raw.from ?? '-';
}

function refuse(raw: RawSubmit, names: readonly (keyof RawWork)[], why: string): void {
  const name = names.find((option) => raw[option] !== undefined);
  if (name !== undefined) throw usageError(`--${name} ${why}`);
}
