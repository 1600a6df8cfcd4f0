import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestProcess, temporaryDirectory } from '@reeve/testkit';

type Environment = Readonly<Record<string, string>>;

const UNSHARE_ARGUMENTS = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', 'bash'];

/** Whether this machine lets a shell in its own namespaces run these lines. That requires Linux and root. */
export function succeedsInNamespaces(lines: string, env: Environment = {}): boolean {
  return spawnSync('unshare', [...UNSHARE_ARGUMENTS, '-c', lines], { env: { ...process.env, ...env } }).status === 0;
}

/** A shell in its own network, PID and mount namespaces, so every port is free and nothing outlives it. */
export class Terminal {
  readonly #directory = temporaryDirectory();
  readonly #shell: TestProcess;
  readonly #timeoutMs: number;
  #typed = 0;

  constructor(env: Environment, timeoutMs: number) {
    this.#shell = new TestProcess(['unshare', ...UNSHARE_ARGUMENTS], { env, answer: () => undefined });
    this.#timeoutMs = timeoutMs;
  }

  /** Runs shell lines. Their standard error is kept for diagnosis. */
  async type(lines: string): Promise<{ readonly code: number; readonly printed: string; readonly remarks: string }> {
    this.#typed += 1;
    const file = join(this.#directory, `${this.#typed}`);
    writeFileSync(file, lines);
    this.#shell.write(`. ${file} </dev/null >${file}.out 2>${file}.err; echo "${this.#typed} ended with $?"`);
    const [, code] = await this.#shell.line(new RegExp(`^${this.#typed} ended with (\\d+)$`, 'm'), this.#timeoutMs);
    const [printed = '', remarks = ''] = ['out', 'err'].map((end) => readFileSync(`${file}.${end}`, 'utf8'));
    return { code: Number(code), printed: printed.replace(/[ \t]+$/gm, ''), remarks };
  }
}
