import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';

/** The checkout. */
export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** An installation may download and build hundreds of packages. */
export const INSTALL_MS_MAX = 600_000;

export const PNPM_ADD = ['npx', '-y', 'pnpm@12.32.0', 'add', '--prefer-offline'];

/** The exit code and output of a command. */
export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Variables that the checkout's package manager sets for its scripts. A user's shell has none of them. */
const foreign = Object.keys(process.env).filter((name) =>
  /^(npm_(?!config_(registry|cache)$)|pnpm_|node_path$|init_cwd$)/i.test(name),
);

/** A user's project directory, initially empty and outside the checkout. */
export class Installation {
  readonly directory = temporaryDirectory();
  readonly #env: Record<string, string> = { NO_COLOR: '1', REEVE_CONNECT: '127.0.0.1:1' };

  write(name: string, text: string): void {
    writeFileSync(join(this.directory, name), text);
  }

  /** Runs a command in the directory until it exits. */
  async run(...argv: readonly string[]): Promise<Ended> {
    const child = new TestProcess(asUser(argv), { cwd: this.directory, env: this.#env });
    const { code } = await child.exited;
    return { code, stdout: child.stdout, stderr: child.stderr };
  }

  /** Runs a command that must succeed, and returns its standard output. */
  async succeed(...argv: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(...argv);
    if (code !== 0) throw new Error(`${argv.join(' ')}: exit code ${code}\n${stdout}\n${stderr}`);
    return stdout;
  }

  install(...packages: readonly string[]): Promise<string> {
    return this.succeed('npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', ...packages);
  }

  /** Starts a server on a free port, and resolves when it prints a line that matches `ready`, if given. */
  start(argv: readonly string[], ready?: RegExp): Promise<TestProcess> {
    const env = { ...this.#env, PORT: '0' };
    return startProcess(asUser(argv), { cwd: this.directory, env, ...(ready && { ready }), readyDeadlineMs: 90_000 });
  }

  /** Starts `reeve up` in the directory. Later commands connect to it. */
  async up(...options: readonly string[]): Promise<TestProcess> {
    const argv = asUser(['npx', 'reeve', 'up', '--port', '0', '--workers', '1', '--masters', '1', ...options]);
    const ready = /Reeve is up at \S+:/;
    const up = await startProcess(argv, { cwd: this.directory, env: this.#env, ready, readyDeadlineMs: 90_000 });
    this.#env.REEVE_CONNECT = /up at (\S+):/.exec(up.stdout)?.[1] ?? '';
    return up;
  }

  /** Starts `reeve up`, and returns the output of a task that prints "hello". */
  async sayHello(): Promise<string> {
    await this.up();
    return this.succeed('npx', 'reeve', 'submit', '--wait', '--', 'echo', 'hello');
  }
}

/** Returns a git URL for the checkout's HEAD. */
export async function findGitUrl(): Promise<string> {
  const head = await new Installation().succeed('git', '-C', ROOT, 'rev-parse', 'HEAD');
  return `git+${pathToFileURL(ROOT.replace(/\/$/, '')).href}#${head.trim()}`;
}

function asUser(argv: readonly string[]): readonly string[] {
  return ['env', ...foreign.flatMap((name) => ['-u', name]), ...argv];
}

let tarball: Promise<string> | undefined;

/** Runs `npm pack` in the built checkout, once per test file, and returns the path of the tarball. */
export function pack(): Promise<string> {
  tarball ??= runNpmPack();
  return tarball;
}

async function runNpmPack(): Promise<string> {
  const directory = temporaryDirectory();
  const npm = new TestProcess(['npm', 'pack', '--ignore-scripts', '--pack-destination', directory], { cwd: ROOT });
  const { code } = await npm.exited;
  if (code !== 0) throw new Error(`npm pack: exit code ${code}\n${npm.stderr}`);
  return join(directory, npm.stdout.trim().split('\n').at(-1) ?? '');
}
