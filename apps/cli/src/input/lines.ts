import { messageOf } from '@reeve/base';
import { CliError } from '@reeve/command/cli-error';
import type { TaskRequest } from '@reeve/sdk';
import { checkStoredTask } from '@reeve/sdk/requests';
import { findBareDurations, TASK_DURATIONS } from './bare-durations.ts';
import { invalidTaskFile, type LineLocation, parseBulkLine } from './bulk-line.ts';
import type { RepeatableInput } from './repeatable-input.ts';
import { textLines } from './text-lines.ts';

/** Maximum number of invalid lines to list. */
const LISTED_MAX = 20;
/** Avoids parsing most lines a second time. */
const NUMERIC_DURATION = new RegExp(`"(${TASK_DURATIONS.join('|')})"\\s*:\\s*\\d`);

/** Yields one task per non-empty line. */
export async function* readTasks(input: RepeatableInput): AsyncGenerator<TaskRequest> {
  for await (const { text, place } of taskLines(input)) yield parseBulkLine(text, place);
}

/** Validates all tasks and returns their count. @throws CliError `input_invalid` listing the invalid lines */
export async function countTasks(input: RepeatableInput, warn: (warning: string) => void): Promise<number> {
  const unwarned = new Set<string>(TASK_DURATIONS);
  const problems: string[] = [];
  let tasks = 0;
  for await (const { text, place } of taskLines(input)) {
    const problem = validateLine(text, place);
    if (problem !== undefined) problems.push(problem);
    else if (NUMERIC_DURATION.test(text)) {
      // One warning per field is enough for a generated file.
      for (const { field, warning } of findBareDurations(JSON.parse(text), [...unwarned])) {
        warn(`${place.source}: line ${place.line} ${warning}`);
        unwarned.delete(field);
      }
    }
    tasks += 1;
  }
  if (problems.length === 0) return tasks;
  const more = problems.length > LISTED_MAX ? [`and ${problems.length - LISTED_MAX} more invalid lines`] : [];
  throw invalidTaskFile([...problems.slice(0, LISTED_MAX), ...more].join('\n'));
}

function validateLine(text: string, place: LineLocation): string | undefined {
  try {
    checkStoredTask(parseBulkLine(text, place));
    return undefined;
  } catch (error) {
    return error instanceof CliError ? error.message : `${place.source}: line ${place.line}: ${messageOf(error)}`;
  }
}

async function* taskLines({ source, chunks }: RepeatableInput): AsyncGenerator<{ text: string; place: LineLocation }> {
  let line = 0;
  for await (const text of textLines(chunks(), source)) {
    line += 1;
    if (text.trim() !== '') yield { text, place: { source, line } };
  }
}
