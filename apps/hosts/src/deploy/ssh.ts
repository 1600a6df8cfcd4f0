import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { codeOf, formatDuration } from '@reeve/base';
import { CliError, interrupted, usageError } from '@reeve/command/cli-error';
import { shellQuote } from '@reeve/command/output/format';

/** The exit code with which ssh reports its own failures. */
const SSH_FAILED = 255;
const OPTIONS = ['ConnectTimeout=10', 'ServerAliveInterval=10'].flatMap((option) => ['-o', option]);
const OUTPUT_CHARS_MAX = 1024 * 1024;
const ERROR_CHARS_MAX = 2_000;
const SHORT_MS_MAX = 120_000;

/** A shell script for a host. */
export interface Script {
  /** Completes "Cannot …". */
  readonly purpose: string;
  readonly lines: string;
  readonly timeoutMs?: number;
}

/** Runs scripts as root on other machines, with the operator's `ssh` and its configuration. */
export class Ssh {
  readonly #user: string;
  readonly #stop: AbortSignal;

  /** @param user any user but root needs `sudo` without a password */
  constructor(user: string, stop: AbortSignal) {
    this.#user = user;
    this.#stop = stop;
  }

  /** Returns the script's output. @throws CliError `unreachable` or `command_failed` */
  async run(host: string, script: Script): Promise<string> {
    // The script travels on standard input, because other users can read arguments.
    const child = this.#spawn(host, 'sh -es', script);
    child.stdin.end(`{\n${script.lines}\n} </dev/null\n`);
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-OUTPUT_CHARS_MAX);
    });
    await this.#awaitSuccess(child, host, script);
    return output;
  }

  /** Streams the output of a script on one host into a script on another. Neither may contain secrets. */
  async pipe(from: readonly [string, Script], to: readonly [string, Script]): Promise<void> {
    const start = (host: string, script: Script) => this.#spawn(host, `sh -ec ${shellQuote(script.lines)}`, script);
    const [source, target] = [start(...from), start(...to)];
    source.stdin.end();
    source.stdout.pipe(target.stdin);
    target.stdout.resume();
    try {
      await Promise.all([this.#awaitSuccess(source, ...from), this.#awaitSuccess(target, ...to)]);
    } finally {
      for (const child of [source, target]) child.kill();
    }
  }

  #spawn(host: string, command: string, { timeoutMs = SHORT_MS_MAX }: Script): ChildProcessWithoutNullStreams {
    const asRoot = this.#user === 'root' ? command : `sudo -n ${command}`;
    const child = spawn('ssh', [...OPTIONS, `${this.#user}@${host}`, asRoot], {
      signal: this.#stop,
      timeout: timeoutMs,
    });
    // Ignore a pipe that closes early: the exit code reports the failure.
    child.stdin.on('error', () => {});
    return child;
  }

  async #awaitSuccess(child: ChildProcessWithoutNullStreams, host: string, script: Script): Promise<void> {
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      errors = (errors + text).slice(-ERROR_CHARS_MAX);
    });
    const [code] = await once(child, 'close').catch((error: unknown) => {
      if (codeOf(error) === 'ENOENT')
        throw usageError('The ssh command is not installed', 'Install an OpenSSH client.');
      throw this.#stop.aborted ? interrupted() : error;
    });
    if (code === 0) return;
    const { purpose, timeoutMs = SHORT_MS_MAX } = script;
    const reason = child.killed ? `no result after ${formatDuration(timeoutMs)}` : errors.trim() || `exit code ${code}`;
    if (code !== SSH_FAILED || child.killed) {
      throw new CliError({ code: 'command_failed' }, `Cannot ${purpose} on ${host}: ${reason}`);
    }
    const advice = `Check that "ssh ${this.#user}@${host}" works. To leave a host out, name the others.`;
    throw new CliError({ code: 'unreachable', advice }, `Cannot reach ${host}: ${reason}`);
  }
}
