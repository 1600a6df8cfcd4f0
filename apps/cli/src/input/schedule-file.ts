import { messageOf } from '@reeve/base';
import { CliError, quote } from '@reeve/command/cli-error';
import { durationField, type Parsed, readAs, readTask, TASK_FIELDS } from '@reeve/command/input/task-object';
import { type PathSegment, readYaml, type ScalarKind } from '@reeve/command/input/yaml';
import type { ScheduledTaskRequest, ScheduleRequest } from '@reeve/sdk';
import { findSubmitOnlyOption } from '@reeve/sdk-core/options/task-options';
import * as z from 'zod';
import { findBareDurations, TASK_DURATIONS } from './bare-durations.ts';
import { defined } from './defined.ts';
import { classifyInTask, convertNestedWorkflow, type FileContext } from './workflow-file.ts';

type Requests = Readonly<Record<string, ScheduleRequest>>;
type Entry = readonly [name: string, value: unknown];

const EXAMPLE = `nightly:
  cron: '30 2 * * *'
  timeZone: Europe/Berlin
  task:
    argv: [./report.sh]
    queue: reports`;

const schedule = z.strictObject({
  cron: z.union([z.string(), z.array(z.string())]).optional(),
  every: durationField.optional(),
  phase: durationField.optional(),
  timeZone: z.string().optional(),
  spread: durationField.optional(),
  from: z.union([z.string(), z.number()]).optional(),
  until: z.union([z.string(), z.number()]).optional(),
  except: z.union([z.string(), z.array(z.string())]).optional(),
  times: z.int().optional(),
  overlap: z.enum(['skip', 'wait', 'replace', 'allow']).optional(),
  missed: z.enum(['latest', 'all']).optional(),
  late: durationField.optional(),
  pauseAfterFailures: z.int().optional(),
  task: z.unknown().optional(),
  // The names that the SDK uses.
  everyMs: z.int().optional(),
  phaseMs: z.int().optional(),
  spreadMs: z.int().optional(),
  lateMs: z.int().optional(),
});

const DURATIONS = ['every', 'phase', 'spread', 'late'];

/**
 * Reads the schedules in a YAML or JSON file: a mapping by name, or a list in which each has a `name`.
 *
 * @throws CliError `input_invalid`, listing every invalid schedule
 */
export async function readSchedules(text: string, source: string, warn: FileContext['warn']): Promise<Requests> {
  const read = readYaml(text, { classify, warn: (warning) => warn(`${source}: ${warning}`) });
  if ('problem' in read) throw invalidFile(`${source}: ${read.problem}`);
  const problems: string[] = [];
  const requests = new Map<string, ScheduleRequest>();
  for (const [name, value] of read.value.flatMap((document) => listEntries(document, { location: source, warn }))) {
    const location = `${source}: ${name.slice(0, 200)}`;
    const request = requests.has(name)
      ? { problem: 'is defined twice' }
      : await readSchedule(name, value, { location, warn });
    if ('problem' in request) problems.push(`${location} ${request.problem}`);
    else requests.set(name, request.value);
  }
  if (problems.length > 0) throw invalidFile(problems.join('\n'));
  return Object.fromEntries(requests);
}

function classify(path: readonly PathSegment[]): ScalarKind {
  // A schedule may itself be named "task".
  const taskAt = path.findIndex(({ key }, at) => key === 'task' && path[at + 1]?.key !== 'task');
  return taskAt < 0 ? 'setting' : classifyInTask(path.slice(taskAt + 1));
}

function listEntries(value: unknown, context: FileContext): readonly Entry[] {
  const { location, warn } = context;
  if (value === null) return [];
  if (typeof value !== 'object') throw invalidFile(`${location} must contain a mapping or a list of schedules.`);
  if (Array.isArray(value)) {
    return value.map((one: unknown, at): Entry => {
      const { name, ...rest } = { name: undefined, ...(one as object | null) };
      if (typeof name !== 'string') throw invalidFile(`${location}: schedule ${at + 1} requires a string "name".`);
      return [name, rest];
    });
  }
  const { schedules, ...others } = value as Readonly<Record<string, unknown>>;
  if (typeof schedules === 'object' && schedules !== null && !('task' in schedules)) {
    return [...listEntries(schedules, context), ...listEntries(others, context)];
  }
  // Keys that start with "x-" hold YAML anchors. Creating a complete one could start a job that was disabled this way.
  for (const [name, entry] of Object.entries(value)) {
    if (!name.startsWith('x-') || !isCompleteSchedule(entry)) continue;
    warn(
      `${location}: ${quote(name)} was skipped, because keys that start with "x-" hold YAML anchors. To create it, rename it or use a list with "- name: …".`,
    );
  }
  return Object.entries(value).filter(([name]) => !name.startsWith('x-'));
}

function isCompleteSchedule(value: unknown): boolean {
  return (
    typeof value === 'object' &&
    value !== null &&
    'task' in value &&
    ['cron', 'every', 'everyMs'].some((key) => key in value)
  );
}

async function readSchedule(name: string, value: unknown, context: FileContext): Promise<Parsed<ScheduleRequest>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    return { problem: 'must be a mapping with "cron" or "every", and "task"' };
  }
  const misplaced = Object.keys(value).find((key) => Object.hasOwn(TASK_FIELDS, key) && !(key in schedule.shape));
  if (misplaced !== undefined) return { problem: `has "${misplaced}", which belongs under "task"` };
  const read = readAs(schedule, value);
  if ('problem' in read) return read;
  const { task, every, phase, spread, late, ...same } = read.value;
  if (task === undefined) return { problem: 'requires a "task"' };
  const parsed = readTask(task);
  if ('problem' in parsed) return { problem: `has a task that ${parsed.problem}` };
  const submitOnly = findSubmitOnlyOption(task as object);
  if (submitOnly !== undefined) return { problem: `has a task with "${submitOnly}", which a schedule cannot use` };
  const scheduled = convertNestedWorkflow(parsed.value, context);
  for (const { warning } of [...findBareDurations(value, DURATIONS), ...findBareDurations(task, TASK_DURATIONS)])
    context.warn(`${context.location} ${warning}`);
  const times = defined({ everyMs: every, phaseMs: phase, spreadMs: spread, lateMs: late });
  const request = { ...defined(same), ...times, task: scheduled as ScheduledTaskRequest };
  const { checkSchedules } = await import('@reeve/sdk/requests');
  try {
    await checkSchedules({ [name]: request });
  } catch (error) {
    return { problem: `is invalid: ${messageOf(error).slice(name.length + 2)}` };
  }
  return { value: request };
}

function invalidFile(message: string): CliError {
  return new CliError({ code: 'input_invalid', advice: `Example:\n${EXAMPLE}` }, message);
}
