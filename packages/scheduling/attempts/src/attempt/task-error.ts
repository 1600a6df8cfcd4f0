import { fileURLToPath } from 'node:url';
import { inspect, types } from 'node:util';
import type { RetryAfter } from '@reeve/sdk-core/handlers';
import type { ErrorDetail, TaskError } from '@reeve/tasks';
import { cutText } from '@reeve/tasks/encrypted';
import { DEFERRAL_MS_MAX } from '@reeve/tasks/retry';

// An error must fit into a znode, or the task could never finish. All lengths are in characters.
const NAME_MAX = 100;
const MESSAGE_MAX = 4_096;
const STACK_MAX = 8_192;
const NESTED_MESSAGE_MAX = 500;
const NESTED_STACK_MAX = 1_000;
const NESTED_STACKS_MAX = 4_096;
/** Causes and members of one error, at all depths together. */
const NESTED_ERRORS_MAX = 16;
const MEMBERS_MAX = 10;

/** Converts any thrown value into a bounded record. Never throws. */
export function toTaskError(thrown: unknown, messagePrefix = ''): TaskError {
  const walk: Walk = { seen: new Set([thrown]), stacks: [] };
  const nested = describeNested(thrown, walk);
  const errorCode =
    isPermanent(thrown) || readRetryAfter(thrown) !== undefined ? undefined : readCode(findOriginal(thrown));
  const stack = [clip(readStack(thrown) ?? '', STACK_MAX), clip(walk.stacks.join('\n'), NESTED_STACKS_MAX)];
  return {
    code: 'handler_failed',
    message: clip(messagePrefix + describeThrown(thrown), MESSAGE_MAX),
    ...(stack.some(Boolean) && { stack: stack.filter(Boolean).join('\n') }),
    ...(errorCode !== undefined && { errorCode }),
    ...nested,
  };
}

/** The name, code and message of a thrown value, with its causes. Never throws. */
export function toErrorDetail(thrown: unknown): ErrorDetail {
  return describeDetail(thrown, '', { seen: new Set(), stacks: [] }) as ErrorDetail;
}

/** The properties by which `catch` blocks tell errors apart, and which an `ErrorDetail` lacks or turns into text. */
export function readErrorProperties(thrown: unknown): Readonly<Record<string, string | number>> | undefined {
  const found = ['code', 'status', 'statusCode'].flatMap((key): [string, string | number][] => {
    const value = read(thrown, key);
    if (typeof value === 'number' && Number.isFinite(value)) return [[key, value]];
    return typeof value === 'string' && key !== 'code' ? [[key, clip(value, NAME_MAX)]] : [];
  });
  return found.length === 0 ? undefined : Object.fromEntries(found);
}

/** An error as a worker in another language reports it. Its `code` is the code of the task error. */
export interface ReportedError {
  readonly code: string;
  readonly message: string;
  readonly stack?: string | undefined;
  readonly cause?: unknown;
  readonly errors?: readonly unknown[] | undefined;
}

/** Applies the size limits of a record. */
export function clipTaskError(error: ReportedError): TaskError {
  return {
    code: clip(error.code, NAME_MAX),
    message: clip(error.message, MESSAGE_MAX),
    ...(error.stack !== undefined && { stack: clip(error.stack, STACK_MAX) }),
    ...describeNested(error, { seen: new Set([error]), stacks: [] }),
  };
}

/** Whether the thrown value rules out a retry, as `DoNotRetry` does. */
export function isPermanent(thrown: unknown): boolean {
  return read(findOriginal(thrown), 'code') === 'do_not_retry';
}

/** Returns the request of a thrown `RetryAfter`, which may come from another copy of the package. */
export function readRetryAfter(thrown: unknown): Pick<RetryAfter, 'delayMs' | 'key' | 'useRetry'> | undefined {
  const error = findOriginal(thrown);
  if (read(error, 'code') !== 'retry_after') return undefined;
  const [delayMs, key] = [read(error, 'delayMs'), read(error, 'key')];
  return {
    delayMs: typeof delayMs === 'number' && delayMs >= 0 ? Math.min(Math.ceil(delayMs), DEFERRAL_MS_MAX) : undefined,
    key: typeof key === 'string' ? clip(key, MESSAGE_MAX) : undefined,
    useRetry: read(error, 'useRetry') === true,
  };
}

/** A failed disposal of a `using` declaration wraps the error that was leaving the block. Returns that error. */
function findOriginal(thrown: unknown): unknown {
  let error = thrown;
  for (let depth = 0; depth < NESTED_ERRORS_MAX && isSuppression(error); depth += 1) error = read(error, 'suppressed');
  return error;
}

/** By name, because compilers bring their own class. */
function isSuppression(error: unknown): boolean {
  return read(error, 'name') === 'SuppressedError';
}

/** A readable message for any thrown value. */
export function describeThrown(wrapped: unknown): string {
  const thrown = findOriginal(wrapped);
  const message = read(thrown, 'message');
  if (typeof message === 'string' && message !== '') return withAdvice(message, thrown);
  try {
    if (!isError(thrown)) return describeValue(thrown);
    if (message !== '' && message !== undefined) return describeValue(message);
    // A failed connection to a host with several addresses is an AggregateError without a message.
    const members = readMembers(thrown).slice(0, MEMBERS_MAX);
    const messages = members.map((member) => read(member, 'message')).filter((text) => typeof text === 'string');
    return messages.join('; ') || String(thrown.name);
  } catch {
    return 'The thrown value cannot be displayed';
  }
}

/** Reeve's own errors keep the fix in `facts.advice`, which a stored error has no field for. */
function withAdvice(message: string, thrown: unknown): string {
  const advice = read(read(thrown, 'facts'), 'advice');
  if (typeof advice !== 'string' || message.includes(advice)) return message;
  return `${message}${/[.!?]$/.test(message) ? '' : '.'} ${advice}`;
}

interface Walk {
  /** Breaks cycles, and counts the errors that were recorded. */
  readonly seen: Set<unknown>;
  readonly stacks: string[];
}

type Nested = Pick<ErrorDetail, 'cause' | 'errors' | 'errorsOmitted'>;

function describeNested(error: unknown, walk: Walk): Nested {
  const given = read(error, 'cause');
  const cause = given === undefined || given === null ? undefined : describeDetail(given, 'Caused by', walk);
  const members = readMembers(error);
  const errors = members.slice(0, MEMBERS_MAX).flatMap((member, at) => {
    return describeDetail(member, `Error ${at + 1} of ${members.length}`, walk) ?? [];
  });
  return {
    ...(cause !== undefined && { cause }),
    ...(errors.length > 0 && { errors }),
    ...(members.length > errors.length && { errorsOmitted: members.length - errors.length }),
  };
}

function describeDetail(error: unknown, label: string, walk: Walk): ErrorDetail | undefined {
  if (walk.seen.has(error) || walk.seen.size > NESTED_ERRORS_MAX) return undefined;
  // Equal primitives are separate errors, not a cycle.
  walk.seen.add(typeof error === 'object' && error !== null ? error : Symbol());
  const [name, code] = [read(error, 'name'), readCode(error)];
  const message = clip(describeThrown(error), NESTED_MESSAGE_MAX);
  walk.stacks.push(`${label}: ${clip(isError(error) ? (readStack(error) ?? message) : message, NESTED_STACK_MAX)}`);
  return {
    ...(typeof name === 'string' && { name: clip(name, NAME_MAX) }),
    ...(code !== undefined && { code }),
    message,
    ...describeNested(error, walk),
  };
}

function describeValue(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value);
  const hasOwnText = typeof value.toString === 'function' && !Array.isArray(value);
  const text = hasOwnText ? String(value) : '[object ';
  if (!text.startsWith('[object ')) return text;
  return inspect(value, { depth: 2, breakLength: Number.POSITIVE_INFINITY, maxArrayLength: 20, maxStringLength: 500 });
}

/** Also true for errors from another realm, such as a `vm` context. */
function isError(value: unknown): value is Error {
  return types.isNativeError(value) || (!types.isProxy(value) && value instanceof Error);
}

/** A getter or proxy of a thrown value may throw in turn. */
function read(value: unknown, key: string): unknown {
  try {
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>)[key] : undefined;
  } catch {
    return undefined;
  }
}

/** gRPC and MongoDB use numeric codes. */
function readCode(error: unknown): string | undefined {
  const code = read(error, 'code');
  return typeof code === 'string' || typeof code === 'number' ? clip(String(code), NAME_MAX) : undefined;
}

/** The members of an `AggregateError`, or the two errors of a `SuppressedError` in the order in which they were thrown. */
function readMembers(error: unknown): readonly unknown[] {
  if (isSuppression(error)) return [read(error, 'suppressed'), read(error, 'error')];
  const errors = read(error, 'errors');
  return !types.isProxy(errors) && Array.isArray(errors) ? errors : [];
}

function readStack(error: unknown): string | undefined {
  const stack = read(error, 'stack');
  return typeof stack === 'string' ? withoutCallerFrames(stack) : undefined;
}

const INTERNAL_PATHS = findInternalPaths(import.meta.url);

/**
 * The directory of the code that calls handlers, as a URL and as a path. In an application's own bundle the module may
 * have no URL, and bundlers treat `new URL(…, import.meta.url)` as an asset to resolve.
 */
function findInternalPaths(moduleUrl: string | undefined): readonly string[] {
  if (moduleUrl?.startsWith('file:') !== true) return [];
  // The bundle puts this file into the same directory as that code. In the workspace, it is in a neighbouring package.
  const directory = new URL(moduleUrl.endsWith('/attempt/task-error.js') ? '../../..' : '.', moduleUrl);
  return [directory.href, fileURLToPath(directory.href)];
}

/** Removes the frames of the code that called the handler. */
function withoutCallerFrames(stack: string): string {
  const isInternal = (line: string) => INTERNAL_PATHS.some((path) => line.includes(path));
  const all = stack.split('\n');
  const entry = all.findIndex((line) => line.includes('runHandler') && isInternal(line));
  const lines = entry === -1 ? all : all.slice(0, entry + 1);
  // Internal frames above the handler's own are calls that it made, and stay.
  const last = lines.findLastIndex((line) => !isInternal(line) && !/[( ]node:/.test(line));
  return last > 0 && lines.slice(last).some(isInternal) ? lines.slice(0, last + 1).join('\n') : stack;
}

function clip(text: string, max: number): string {
  const start = cutText(text, max);
  return start === text ? text : `${start}…`;
}
