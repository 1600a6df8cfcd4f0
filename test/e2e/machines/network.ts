import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { alike, inWordsOf } from '../documentation/output.ts';
import { type Example, examplesIn } from '../documentation/page.ts';
import { succeedsInNamespaces, Terminal } from '../terminal.ts';

export const STEP_MS_MAX = 400_000;

const checkout = fileURLToPath(new URL('../../..', import.meta.url));
const world = temporaryDirectory();
const env = {
  CHECKOUT: checkout,
  WORLD: world,
  HOME: `${world}/home`,
  NO_COLOR: '1',
  PATH: `${fileURLToPath(new URL('bin', import.meta.url))}:${process.env.PATH}`,
};

/** Three bare Debian machines, each in its own network namespace, on a bridge in the terminal's. Nothing else is reachable. */
const MACHINES = `ip link set lo up && ip link add lan type bridge && ip address add 10.0.0.254/24 dev lan &&
ip link set lan up && mount -t tmpfs tmpfs "$WORLD" && mkdir "$WORLD/home" && cd "$WORLD/home" &&
switch-on a 10.0.0.1 && switch-on b 10.0.0.2 && switch-on c 10.0.0.3`;

/** `destroy ADDRESS…` cuts the power of machines at once, and discards their disks. */
const FUNCTIONS = `destroy() {
  for address; do kill -KILL $(cat $WORLD/$address/pid); done
  for address; do while ssh root@$address true 2>/dev/null; do sleep 0.1; done; rm -r $WORLD/$address; done
}
start_load() { (set -a; . cluster/submitter.env; exec node load.mjs produce acknowledged) & producer=$!; }
stop_load() { kill $producer && wait $producer; }
await_load() {
  local from=$(wc -l < acknowledged)
  until [ $(wc -l < acknowledged) -gt $((from + 3)) ]; do kill -0 $producer || return; sleep 0.2; done
}`;

/** Deploys the fleet "ledger" for `start_load`. Its handler `digest` hashes a large payload. */
export const DEPLOY_LEDGER = `mkdir ledger saved
touch acknowledged acknowledged.errors
cp $CHECKOUT/test/e2e/fixtures/runbook-load.mjs load.mjs
cp $CHECKOUT/test/e2e/fixtures/ledger-handlers.mjs ledger
cat > ledger/more.mjs <<'END'
import { createHash } from 'node:crypto';
export const parent = async (_, { submit }) => (await submit('child')).result();
export const child = () => 7;
export const digest = (text) => createHash('sha256').update(text).digest('hex');
END
echo '{fleet: ledger, release: ./ledger, handlers: [ledger-handlers.mjs, more.mjs], queues: [ledger, default],
  perHost: 1, concurrency: 4, roll: {healthyMs: 1s, parallel: 3, surge: 3}}' > ledger.fleet.yaml
npx reeve fleet apply ledger.fleet.yaml
head -c 3000000 /dev/urandom | base64 -w0 > large.txt
echo "\\"$(cat large.txt)\\"" > large.json`;

/** Submits a task with a large payload, which waits until `RUN_LARGE`. */
export const SUBMIT_LARGE = `npx reeve handlers pause digest
large=$(npx reeve submit digest --payload @large.json)`;

/** Fails unless the task of `SUBMIT_LARGE` gets its whole payload. */
export const RUN_LARGE = `npx reeve handlers resume digest
timeout 120 npx reeve tasks watch $large
npx reeve tasks get $large --result | grep $(sha256sum < large.txt | cut -c -64)`;

const isPermitted = succeedsInNamespaces(MACHINES, env);
if (!isPermitted)
  process.stderr.write('SKIPPED: machines of their own need root and Linux, with iproute2 and systemd\n');

export const describeMachines: typeof describe.skip = isPermitted ? describe : describe.skip;

/** Returns the code blocks of a page of the operations manual. Their titles are its headings. */
export function readSteps(page: string): readonly Example[] {
  const examples = examplesIn(page, readFileSync(join(checkout, 'docs/operations', page), 'utf8'));
  return examples.map((example) => ({ ...example, title: example.title.replace(`${page}: `, '') }));
}

/** An operator's terminal on a network of machines. `bin` has stand-ins for the commands that the manual uses. */
export class Network {
  readonly #terminal = new Terminal(env, STEP_MS_MAX);
  #hasFailed = false;

  static async start(): Promise<Network> {
    const network = new Network();
    await network.run(`${MACHINES}\n${FUNCTIONS}`);
    return network;
  }

  /** Runs lines, none of which may fail. Each step builds on the earlier ones, so a failure ends the run. */
  async run(lines: string): Promise<string> {
    expect({ earlierStepFailed: this.#hasFailed }).toEqual({ earlierStepFailed: false });
    this.#hasFailed = true;
    const { code, printed, remarks } = await this.#terminal.type(
      `trap 'echo "FAILED: $BASH_COMMAND" >&2' ERR\n${lines}`,
    );
    this.#hasFailed = code !== 0 || remarks.includes('FAILED: ');
    const readLogs = () => this.#terminal.type('tail -n 12 $WORLD/*/var/log/*.service.log | cut -c -300');
    expect(this.#hasFailed ? `${printed}${remarks}${(await readLogs()).printed}` : '').toBe('');
    return printed;
  }

  /** Runs a command that has to fail, and returns its exit code and all its output. */
  async fail(command: string): Promise<string> {
    return this.run(`if ${command} 2>&1; then false; else echo "exit code $?"; fi`);
  }

  /** Runs a code block, and compares what it prints with the manual. */
  async follow({ source, output }: Pick<Example, 'source' | 'output'>): Promise<void> {
    const printed = alike(await this.run(source));
    if (output !== undefined) expect(inWordsOf(alike(output), printed)).toBe(alike(output));
  }
}
