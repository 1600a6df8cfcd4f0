import { readJson } from '@reeve/base';
import { CliError } from '@reeve/command/cli-error';
import { readTask } from '@reeve/command/input/task-object';
import type { TaskRequest } from '@reeve/sdk';

/** The location of a line, for error messages. */
export interface LineLocation {
  readonly source: string;
  /** Starts at 1. */
  readonly line: number;
}

/** Parses one line of a task file. @throws CliError `input_invalid` with the line number */
export function parseBulkLine(text: string, place: LineLocation): TaskRequest {
  const json = readJson(text);
  const read = 'problem' in json ? json : readTask(json.value);
  if ('value' in read) return read.value;
  throw invalidTaskFile(`${place.source}: line ${place.line} ${read.problem}`);
}

export function invalidTaskFile(message: string): CliError {
  const advice = 'Write one task per line, such as {"handler": "resize", "payload": {…}} or {"argv": ["ls", "-l"]}.';
  return new CliError({ code: 'input_invalid', advice }, message);
}
