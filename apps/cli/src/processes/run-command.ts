import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import { codeOf, programName } from '@reeve/base';
import { requirePosix } from '@reeve/base/platform';
import { setTimeout, sleep } from '@reeve/base/timers';
import { CliError, usageError } from '@reeve/command/cli-error';
import { EXIT_CODES } from '@reeve/command/exit-codes';
import { startFailure } from '@reeve/worker/start-failure';
import { findDescendants } from './descendants.ts';

/** Shells report death by signal as 128 plus the signal number. */
const SIGNALLED = 128;
/** Polling interval while waiting for descendants to exit. */
const POLL_MS = 25;
/** Maximum wait after SIGKILL, because a zombie that is never reaped still looks alive. */
const REAP_MS_MAX = 500;

/**
 * Reads the command's pid and waits for its input to end. A second line means a normal exit. Without one, this process
 * was killed, and the guard kills the command.
 */
const ORPHAN_GUARD = 'read -r id || exit; read -r _ || { kill -TERM "$id"; sleep 1; kill -KILL "$id"; }';

export interface EndOptions {
  /** Time until SIGKILL. */
  readonly graceMs: number;
  /** The first signal to send. Defaults to SIGTERM. */
  readonly signal?: NodeJS.Signals;
}

/**
 * Starts a user command with inherited standard streams. Resolves once it is running.
 *
 * @param env overrides for the inherited environment
 * @param input replaces the inherited standard input
 * @throws CliError `command_failed` with exit code 127 if the command is not found or 126 if it is not executable;
 * `usage` if the command is empty
 */
export async function runCommand(
  line: readonly string[],
  env: Readonly<Record<string, string | undefined>> = {},
  input?: Uint8Array,
): Promise<RunningCommand> {
  requirePosix('Running a local command');
  const [file = '', ...rest] = line;
  if (file === '') throw usageError('Missing command after "--"');
  // On a terminal the command stays in this process group, so that it can read input and receive Ctrl-C.
  const group = process.stdin.isTTY === true ? 'ours' : 'own';
  const stdin = input === undefined ? 'inherit' : 'pipe';
  const stdio = [stdin, 'inherit', 'inherit'] as const;
  const all = { ...process.env, ...env };
  const child = guarded(() => spawn(file, rest, { stdio: [...stdio], detached: group === 'own', env: all }), group);
  await new Promise<void>((resolve, reject) => {
    child.once('spawn', resolve);
    child.once('error', (error) => reject(cannotRun(file, error, all)));
  });
  // The command may exit without reading all its input.
  child.stdin?.on('error', () => undefined).end(input);
  return new RunningCommand(child, group);
}

/** A running user command and its descendants. They do not outlive this process, even if it is killed. */
export class RunningCommand {
  readonly pid: number;
  /** Resolves with the exit code, or 128 plus the signal number. Never rejects. */
  readonly ended: Promise<number>;
  readonly #group: 'own' | 'ours';
  #hasExited = false;

  /** @param group whether the command leads its own process group */
  constructor(child: ChildProcess, group: 'own' | 'ours') {
    this.pid = child.pid as number;
    this.#group = group;
    this.ended = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        this.#hasExited = true;
        resolve(code ?? SIGNALLED + constants.signals[signal as NodeJS.Signals]);
      });
    });
  }

  /** Signals the command but not its descendants. Does nothing after it has exited. */
  signal(name: NodeJS.Signals): void {
    if (!this.#hasExited) send(this.pid, name);
  }

  /**
   * Signals the command and its descendants, then kills them after the grace period. Resolves with the exit code once
   * all have exited. SIGINT is not forwarded on a terminal, which has already sent it to the whole group.
   */
  async end({ graceMs, signal = 'SIGTERM' }: EndOptions): Promise<number> {
    const started = this.#group === 'ours' ? findDescendants(this.pid) : [];
    const all = this.#group === 'ours' ? [this.pid, ...started] : [-this.pid];
    if (this.#group === 'own' || signal !== 'SIGINT') for (const id of all) send(id, signal);
    let reapDeadline = Number.POSITIVE_INFINITY;
    const kill = () => {
      for (const id of all) send(id, 'SIGKILL');
      reapDeadline = performance.now() + REAP_MS_MAX;
    };
    const timer = setTimeout(kill, graceMs);
    const code = await this.ended;
    while (performance.now() < reapDeadline && all.some((id) => send(id, 0))) await sleep(POLL_MS);
    clearTimeout(timer);
    return code;
  }
}

/** Starts a process with a guard that kills it, and its own group if it has one, when this process is killed. */
function guarded(start: () => ChildProcess, group: 'own' | 'ours'): ChildProcess {
  // Start the guard first, so that the command never runs unguarded.
  const guard = spawn('/bin/sh', ['-c', ORPHAN_GUARD], { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  // Without a shell there is no guard, and the command can outlive this process.
  guard.on('error', () => undefined);
  guard.stdin?.on('error', () => undefined);
  guard.unref();
  (guard.stdin as Socket | null)?.unref();
  let child: ChildProcess | undefined;
  try {
    child = start();
    return child;
  } finally {
    if (child?.pid === undefined) guard.stdin?.end();
    else {
      guard.stdin?.write(`${group === 'own' ? -child.pid : child.pid}\n`);
      child.once('exit', () => guard.stdin?.end('\n'));
    }
  }
}

function send(id: number, signal: NodeJS.Signals | 0): boolean {
  try {
    process.kill(id, signal);
    return true;
  } catch {
    // The process has exited, or now belongs to another user.
    return false;
  }
}

function cannotRun(file: string, error: Error, env: NodeJS.ProcessEnv): CliError {
  const why = startFailure(error, { file, env }).replace(/^spawn /, '');
  const isUnknown = codeOf(error) === 'ENOENT';
  const exitCode = isUnknown ? EXIT_CODES.commandNotFound : EXIT_CODES.notExecutable;
  const pathAdvice = why.startsWith('there is no such')
    ? 'Use the full path, or add its directory to PATH.'
    : undefined;
  const advice = isUnknown ? pathAdvice : 'Check that the file is executable.';
  const facts = { code: 'command_failed', exitCode, ...(advice === undefined ? {} : { advice }) } as const;
  return new CliError(facts, `Cannot run "${programName(file)}": ${why}`);
}
