import { startProcess, type TestProcess, temporaryDirectory } from '@reeve/testkit';
import { classPath, javaFlags } from './java.ts';

const MAIN = ['java', ...javaFlags, '-cp', classPath, 'org.apache.zookeeper.ZooKeeperMain'];
/** The output of `printwatches`. The command has no effect, so it marks the end of the previous command's output. */
const END = /^printwatches is /;
const ANSWER_DEADLINE_MS = 30_000;

/** ZooKeeper's own shell (zkCli.sh), reading commands from a pipe. */
export class ZooKeeperMain {
  readonly #lines: string[] = [];
  readonly #events: string[] = [];
  #ended = 0;
  #process: TestProcess | undefined;

  static async start(address: string): Promise<ZooKeeperMain> {
    const shell = new ZooKeeperMain();
    shell.#process = await startProcess(errorsToo([...MAIN, '-waitforconnection', '-server', address]), {
      cwd: temporaryDirectory(),
      answer: (line) => shell.#hear(line),
    });
    await shell.ask('printwatches on');
    return shell;
  }

  /** Runs one command in a new shell. */
  static async once(address: string, ...command: readonly string[]): Promise<{ code: number | null; printed: string }> {
    const shell = await startProcess(errorsToo([...MAIN, '-server', address, ...command]));
    const { code } = await shell.exited;
    return { code, printed: shell.stdout };
  }

  /** Runs a command and returns its output, without watch events. */
  async ask(command: string): Promise<string> {
    this.#lines.length = 0;
    const ended = this.#ended;
    this.#running.write(command);
    this.#running.write('printwatches');
    const awaited = { deadlineMs: ANSWER_DEADLINE_MS, what: `the shell answers to ${command}` };
    await this.#running.until(() => this.#ended > ended, awaited);
    return this.#lines.join('\n');
  }

  /** Waits for a watch event, written as `NodeCreated /path`. */
  async hear(event: string): Promise<void> {
    await this.#running.until(() => this.#events.includes(event), { deadlineMs: 10_000, what: `${event} is received` });
    this.#events.splice(this.#events.indexOf(event), 1);
  }

  /** Sends `quit` and waits for the exit. */
  async quit(): Promise<void> {
    this.#running.write('quit');
    await this.#running.exited;
  }

  get #running(): TestProcess {
    return this.#process as TestProcess;
  }

  #hear(line: string): undefined {
    const [, type, path] = /^WatchedEvent state:\S+ type:(\S+) path:(\S+)/.exec(line) ?? [];
    if (type !== undefined) this.#events.push(`${type} ${path}`);
    else if (END.test(line)) this.#ended += 1;
    else if (line !== 'WATCHER::') this.#lines.push(line);
  }
}

/** Merges standard error into standard output, because the order of error messages matters. */
function errorsToo(argv: readonly string[]): readonly string[] {
  return ['sh', '-c', 'exec "$@" 2>&1', 'sh', ...argv];
}
