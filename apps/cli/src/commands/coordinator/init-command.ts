import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { CliError, usageError } from '../../cli-error.ts';
import type { Context } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { withOutputOptions } from '../../settings.ts';
import { type Act, examples } from '../action.ts';

interface RawInit {
  readonly hosts: readonly string[];
}

/** What processes of other users read on the machines; all else is secret. */
const PUBLIC = /(^|\/)(ca\.pem|zoo\.cfg|myid|roles\.json)$/;
const HOST = /^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$|^[0-9a-fA-F:]+$/;

/** `reeve init DIRECTORY`: what machines need so that nothing is open. */
export function addInit(program: Command, act: Act): void {
  withOutputOptions(
    program
      .command('init')
      .summary('write what several machines need: certificates, logins, settings')
      .description(
        'Writes certificates, a login for each role, and the settings of the services, a folder for each machine. Connects to nobody.',
      )
      .argument('<directory>', 'a new folder; whoever has it gets in')
      .requiredOption('--hosts <names>', 'the names or addresses of the machines, separated by commas', hostsIn),
  )
    .addHelpText('after', examples('reeve init cluster --hosts 10.0.0.1,10.0.0.2,10.0.0.3'))
    .action((directory: string, raw: RawInit, self: Command) => act(self, (context) => init(context, directory, raw)));
}

async function init(context: Context, name: string, { hosts }: RawInit): Promise<ExitCode> {
  const directory = resolve(name);
  await makeEmpty(directory);
  const { clusterFiles } = await import('../../cluster/cluster-files.ts');
  const files = await clusterFiles(hosts, directory);
  for (const [path, text] of files) {
    const file = join(directory, path);
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    await writeFile(file, text, { mode: PUBLIC.test(path) ? 0o644 : 0o600, flag: 'wx' });
  }
  const { output } = context;
  await output.show({ directory, hosts, files: [...files.keys()] }, () => nextSteps(name, hosts));
  if (hosts.length % 2 === 0) {
    output.note(
      `${hosts.length} machines survive the loss of no more than ${hosts.length - 1} would: take an odd number`,
    );
  }
  return EXIT_CODES.ok;
}

async function makeEmpty(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  if ((await readdir(directory)).length === 0) return;
  const facts = { code: 'refused', exitCode: EXIT_CODES.refused, advice: 'Name a new folder.' } as const;
  throw new CliError(facts, `${directory} is not empty, and what is in it may be in use`);
}

function nextSteps(name: string, [host = '']: readonly string[]): string {
  return `wrote ${name}: keep it, with it you get in

1. Copy the folder of each machine to its /etc/reeve, such as ${name}/${host}, and start the services there.
2. In your terminal:
   set -a; . ${name}/operator.env; set +a
   reeve access apply --roles ${name}/roles.json
3. Give ${name}/submitter.env to programs that submit tasks, ${name}/viewer.env to who only looks.

The page "Three machines" of the documentation has every command.`;
}

function hostsIn(text: string): readonly string[] {
  const hosts = text.split(/[\s,]+/).filter((host) => host !== '');
  const wrong = hosts.find((host) => !HOST.test(host));
  if (wrong !== undefined) throw usageError(`"${wrong}" is no name or address of a machine`, 'Say --hosts a,b,c.');
  if (hosts.length === 0) throw usageError('there are no hosts', 'Say --hosts a,b,c.');
  if (new Set(hosts).size < hosts.length) throw usageError('a host is named twice', 'Each machine has one folder.');
  return hosts;
}
