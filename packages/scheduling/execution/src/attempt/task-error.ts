import { fileURLToPath } from 'node:url';
import { codeOf, messageOf } from '@reeve/base';
import type { TaskError } from '@reeve/tasks';

const CODE_CHARACTERS_MAX = 100;
const MESSAGE_CHARACTERS_MAX = 4_096;
const STACK_CHARACTERS_MAX = 8_192;

/** What a handler threw, as it is recorded. */
export function taskErrorOf(thrown: unknown, context = ''): TaskError {
  const message = context + safeMessageOf(thrown);
  const stack = thrown instanceof Error && typeof thrown.stack === 'string' ? ownFrames(thrown.stack) : undefined;
  return clipped({ code: 'handler_failed', message, ...(stack !== undefined && { stack }) });
}

/** An error as short as records need it: one that is too long for a znode could never be written. */
export function clipped({ code, message, stack }: TaskError): TaskError {
  return {
    code: clip(code, CODE_CHARACTERS_MAX),
    message: clip(message, MESSAGE_CHARACTERS_MAX),
    ...(stack !== undefined && { stack: clip(stack, STACK_CHARACTERS_MAX) }),
  };
}

/** Whether what was thrown says that trying again cannot help. */
export function isPointlessToRetry(thrown: unknown): boolean {
  return codeOf(thrown) === 'do_not_retry';
}

// A thrown value may have a toString that throws in its turn.
function safeMessageOf(thrown: unknown): string {
  try {
    return messageOf(thrown);
  } catch {
    return 'it threw something that has no text form';
  }
}

// Bundled, all of this package is in one directory. Unbundled, the frames that matter are in `handler/`.
const INTERNAL = new URL(import.meta.url.endsWith('/attempt/task-error.js') ? '..' : '.', import.meta.url);
const INTERNAL_PATHS = [INTERNAL.href, fileURLToPath(INTERNAL)];

/** Removes the frames of the code that called the handler. */
function ownFrames(stack: string): string {
  const isInternal = (line: string) => INTERNAL_PATHS.some((path) => line.includes(path));
  const all = stack.split('\n');
  const entry = all.findIndex((line) => isInternal(line) && line.includes('runHandler'));
  const lines = entry === -1 ? all : all.slice(0, entry + 1);
  // Internal frames above the handler's own are calls that it made, and stay.
  const last = lines.findLastIndex((line) => !isInternal(line) && !/[( ]node:/.test(line));
  return last > 0 && lines.slice(last).some(isInternal) ? lines.slice(0, last + 1).join('\n') : stack;
}

function clip(text: string, charactersMax: number): string {
  return text.length <= charactersMax ? text : `${text.slice(0, charactersMax)}…`;
}
