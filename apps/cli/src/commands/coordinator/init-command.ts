import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { CliError, quote, usageError } from '../../cli-error.ts';
import type { Context } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { withOutputOptions } from '../../settings.ts';
import { type Act, examples } from '../action.ts';

interface RawInit {
  readonly hosts: readonly string[];
}

/** Files that other users on the host need to read. All other files are secret. */
const PUBLIC = /(^|\/)(ca\.pem|zoo\.cfg|myid|roles\.json)$/;
const HOST = /^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$|^[0-9a-fA-F:]+$/;

export function addInit(program: Command, act: Act): void {
  withOutputOptions(
    program
      .command('init')
      .summary('Generate certificates, credentials and settings for a cluster')
      .description(
        'Generate TLS certificates, credentials for each role, and service settings, with one directory per host. ' +
          'Makes no network connections.',
      )
      .argument('<directory>', 'New directory for the files; keep it secret')
      .requiredOption('--hosts <names>', 'Comma-separated host names or IP addresses', parseHosts),
  )
    .addHelpText('after', examples('reeve init cluster --hosts 10.0.0.1,10.0.0.2,10.0.0.3'))
    .action((directory: string, raw: RawInit, self: Command) => act(self, (context) => init(context, directory, raw)));
}

async function init(context: Context, name: string, { hosts }: RawInit): Promise<ExitCode> {
  const directory = resolve(name);
  await createEmptyDirectory(directory);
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
      `${hosts.length} coordinators tolerate no more failures than ${hosts.length - 1}. Use an odd number of hosts.`,
    );
  }
  return EXIT_CODES.ok;
}

async function createEmptyDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  if ((await readdir(directory)).length === 0) return;
  const facts = { code: 'refused', exitCode: EXIT_CODES.refused, advice: 'Choose a new or empty directory.' } as const;
  throw new CliError(facts, `${directory} is not empty; its files may be in use`);
}

function nextSteps(name: string, [host = '']: readonly string[]): string {
  return `Wrote ${name}. Keep it safe: it contains the credentials for the cluster.

1. Copy each host's directory, such as ${name}/${host}, to its /etc/reeve and start the services there.
   Start reeve-history on one host only, unless it uses PostgreSQL.
2. In your terminal:
   set -a; . ${name}/operator.env; set +a
   reeve access apply --roles ${name}/roles.json
3. Give ${name}/submitter.env to applications that submit tasks, and ${name}/viewer.env to read-only users.

See the deployment guide in the documentation for the full procedure.`;
}

function parseHosts(text: string): readonly string[] {
  const hosts = text.split(/[\s,]+/).filter((host) => host !== '');
  const wrong = hosts.find((host) => !HOST.test(host));
  if (wrong !== undefined)
    throw usageError(`Invalid host name or IP address ${quote(wrong)}`, 'Example: --hosts a,b,c.');
  if (hosts.length === 0) throw usageError('--hosts is empty', 'Example: --hosts a,b,c.');
  if (new Set(hosts).size < hosts.length) throw usageError('--hosts lists a host twice', 'List each host once.');
  return hosts;
}
