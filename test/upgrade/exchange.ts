import { join } from 'node:path';
import { type ReeveBuild, reeveCommand, TestProcess } from '@reeve/testkit';

/** Two builds, and the cluster that their commands run against. */
export interface ExchangeOptions {
  readonly released: ReeveBuild;
  readonly today: ReeveBuild;
  /** A connect string. */
  readonly connect: string;
  /** The `dataDir` of a running coordinator. */
  readonly dataDirectory: string;
  /** A directory for temporary files. */
  readonly directory: string;
}

interface Exchange extends Pick<ExchangeOptions, 'dataDirectory' | 'directory'> {
  /** Each runs a command of one build and returns its output. */
  readonly write: (...words: readonly string[]) => Promise<string>;
  readonly read: (...words: readonly string[]) => Promise<string>;
  /** A string that is unique to this exchange. */
  readonly mark: string;
}

/** Each entry writes something with one build and reads it with the other. It returns both builds' views. */
const exchanges: Readonly<Record<string, (exchange: Exchange) => Promise<readonly [written: string, read: string]>>> = {
  async 'a task'({ write, read, mark }) {
    const { taskId } = JSON.parse(await write('submit', '--wait', '--json', '--', 'echo', mark)) as { taskId: string };
    return [await write('tasks', 'get', taskId, '--json'), await read('tasks', 'get', taskId, '--json')];
  },
  async 'a setting'({ write, read, mark }) {
    await write('config', 'set', `upgrade/mark=${mark}`, '--text');
    return [mark, await read('config', 'get', 'upgrade/mark')];
  },
  async 'an item of a queue'({ write, read, mark }) {
    await write('queue', 'put', 'upgrade', mark);
    return [mark, await read('queue', 'take', 'upgrade', '--timeout', '10s')];
  },
  async 'a backup'({ write, read, mark, dataDirectory, directory }) {
    const file = join(directory, `${mark}.backup`);
    const made = await write('coordinator', 'backup', '--data-dir', dataDirectory, '--out', file, '--json');
    const verified = await read('coordinator', 'restore', '--from', file, '--verify', '--json');
    return [`${JSON.parse(made).zxid}`, `${JSON.parse(verified).zxid}`];
  },
};

let count = 0;

/** Checks that each build's commands can read what the other's wrote. Returns the failures. */
export async function exchange(options: ExchangeOptions): Promise<readonly string[]> {
  const { released, today, connect } = options;
  const faults: string[] = [];
  const commandOf =
    (build: ReeveBuild) =>
    async (...words: readonly string[]) => {
      const env = { REEVE_CONNECT: connect, NO_COLOR: '1' };
      const child = new TestProcess(reeveCommand(words, build), { env });
      const { code } = await child.exited;
      if (code !== 0) faults.push(`"reeve ${words.join(' ')}" of ${build.name} ended with ${code}: ${child.stderr}`);
      return child.stdout.trim();
    };
  for (const [writer, reader] of [
    [released, today],
    [today, released],
  ] as const) {
    const [write, read] = [commandOf(writer), commandOf(reader)];
    for (const [what, make] of Object.entries(exchanges)) {
      count += 1;
      const said = await make({ ...options, write, read, mark: `mark-${count}` }).catch((error) => [`${error}`, '']);
      const [older, newer] = writer === released ? said : [...said].reverse();
      if (isKept(older, newer)) continue;
      faults.push(`${what} of ${writer.name}, read by ${reader.name}: ${said.join(' became ')}`);
    }
  }
  return faults;
}

/** Whether the current output preserves the released one: identical text, or JSON with every field it had. */
function isKept(released: string | undefined, today: string | undefined): boolean {
  if (released === today) return true;
  try {
    return isWithin(JSON.parse(released ?? ''), JSON.parse(today ?? ''));
  } catch {
    return false;
  }
}

function isWithin(part: unknown, whole: unknown): boolean {
  if (typeof part !== 'object' || part === null || typeof whole !== 'object' || whole === null) return part === whole;
  return Object.entries(part).every(([name, value]) => isWithin(value, (whole as Record<string, unknown>)[name]));
}
