import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { connect, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventually, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { QUICK, releaseOf } from '../fleets/fleet-stage.ts';

const START_MS_MAX = 60_000;

const HANDLERS = `
export const measure = ({ text }) => text.length;
export const echo = (payload) => payload;
export const say = () => console.log('x'.repeat(20_000) + 'the end');
`;

type Env = Readonly<Record<string, string>>;

/** A payload that goes to the blob store, and differs from every other. */
export function largePayload(): { readonly text: string } {
  return { text: randomBytes(150_000).toString('hex') };
}

/** Runs a command to its end. `json` has the lines of its output. */
export async function run(words: readonly string[], env: Env = {}) {
  const command = new TestProcess(reeve(...words, '--json'), { env });
  const { code } = await command.exited;
  const json = command.stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
  return { code, json, stderr: command.stderr };
}

/** Runs a command that must succeed, and returns its first line. */
export async function succeed(words: readonly string[], env: Env = {}) {
  const result = await run(words, env);
  expect(result).toEqual(expect.objectContaining({ code: 0 }));
  return result.json[0];
}

/** A cluster of separate processes, with the data layout of `reeve serve`. */
export class Site {
  readonly directory = join(temporaryDirectory(), 'data');
  readonly env: Record<string, string>;
  readonly #processes = new Map<string, TestProcess>();

  /** @param env for all of its processes and commands */
  constructor(env: Env = {}) {
    this.env = { ...env };
  }

  async start(...parts: readonly ('history' | 'agent')[]): Promise<this> {
    const coordinator = await this.launch(
      'coordinator',
      '--data-dir',
      this.directory,
      '--port',
      '0',
      '--tick',
      '200ms',
    );
    this.env.REEVE_CONNECT = `127.0.0.1:${JSON.parse(coordinator.stdout).port}`;
    await this.launch('master');
    await Promise.all(parts.map((part) => (part === 'history' ? this.startHistory() : this.startAgent())));
    return this;
  }

  startHistory(): Promise<TestProcess> {
    const place = this.env.REEVE_HISTORY_DATABASE
      ? []
      : ['--data-dir', join(this.directory, 'history'), '--min-free', '0'];
    return this.launch('history', '--port', '0', ...place);
  }

  async startAgent(host = `host-${randomBytes(3).toString('hex')}`, directory = 'agent'): Promise<TestProcess> {
    const words = ['agent', '--host', host, '--data-dir', join(this.directory, directory), '--stop-workers', '1s'];
    const agent = await this.launch(...words);
    // Its workers have their own process groups.
    atTestEnd(async () => void (await agent.stop(20_000)));
    await agent.line(/agent_registered/, START_MS_MAX);
    return agent;
  }

  async launch(...words: readonly string[]): Promise<TestProcess> {
    const options = { env: this.env, ready: /"pid":\d+.*\n/, readyDeadlineMs: START_MS_MAX };
    const started = await startProcess(reeve(...words, '--json'), options);
    await started.until(() => started.stdout.includes('\n'), {
      what: `${words[0]} is ready`,
      deadlineMs: START_MS_MAX,
    });
    this.#processes.set(words[0] as string, started);
    return started;
  }

  async stop(name: string): Promise<void> {
    await this.#processes.get(name)?.stop(20_000);
  }

  /** Kills the coordinator first, so that no process leaves a trace of its end. */
  async lose(): Promise<void> {
    for (const [name, started] of this.#processes) if (name !== 'agent') started.kill('SIGKILL');
    await Promise.all([...this.#processes.keys()].map((name) => this.stop(name)));
  }

  async connect(namespace?: string): Promise<Reeve> {
    const { REEVE_CONNECT: servers = '', REEVE_AUTH: login } = this.env;
    const auth = login && [{ scheme: 'digest', auth: Buffer.from(login.replace('digest:', '')) }];
    const app = await connect({ connect: servers, ...(auth && { auth }), ...(namespace && { namespace }) });
    atTestEnd(() => app.close());
    return app;
  }

  run(...words: readonly string[]): ReturnType<typeof run> {
    return run(words, this.env);
  }

  succeed(...words: readonly string[]): ReturnType<typeof succeed> {
    return succeed(words, this.env);
  }

  restore(from: string, ...words: readonly string[]): ReturnType<typeof run> {
    return this.run('restore', '--from', from, '--data-dir', this.directory, ...words);
  }

  async deploy(version: number, settings: object = {}): Promise<void> {
    const file = join(temporaryDirectory(), 'fleet.yaml');
    const release = releaseOf({ version, code: HANDLERS });
    const fleet = { fleet: 'work', release, handlers: ['handlers.mjs'], concurrency: 8, roll: QUICK, ...settings };
    writeFileSync(file, JSON.stringify(fleet));
    await this.succeed('fleet', 'apply', file);
  }

  /** Waits until history has archived this many runs, and returns its status. */
  archived(runs: number) {
    const read = async () => {
      const status = await this.succeed('history', 'status');
      return status.runs >= runs && status;
    };
    return eventually(read, { what: `${runs} runs are archived`, deadlineMs: START_MS_MAX, intervalMs: 300 });
  }
}
