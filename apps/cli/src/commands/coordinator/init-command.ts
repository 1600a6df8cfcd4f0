import { mkdir, readdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { quote, refusal, usageError } from '../../cli-error.ts';
import type { Context } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { withOutputOptions } from '../../settings.ts';
import { type Act, examples } from '../action.ts';

interface RawInit {
  readonly hosts: readonly string[];
  readonly update?: true;
}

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
      .argument('<directory>', 'Directory for the files; keep it secret')
      .requiredOption('--hosts <names>', 'Comma-separated host names or IP addresses', parseHosts)
      .option('--update', 'Change the hosts of an existing directory, and keep its secrets and edits'),
  )
    .addHelpText(
      'after',
      examples(
        'reeve init cluster --hosts 10.0.0.1,10.0.0.2,10.0.0.3',
        'reeve init cluster --update --hosts 10.0.0.1,10.0.0.3,10.0.0.4',
      ),
    )
    .action((directory: string, raw: RawInit, self: Command) => act(self, (context) => init(context, directory, raw)));
}

async function init({ output }: Context, name: string, { hosts, update }: RawInit): Promise<ExitCode> {
  const directory = resolve(name);
  const files = await (update ? updateFiles(directory, hosts) : createFiles(directory, hosts));
  await output.show({ directory, hosts, files }, () => (update ? describeUpdate(name, files) : nextSteps(name, hosts)));
  if (hosts.length % 2 === 0) {
    output.note(
      `${hosts.length} coordinators tolerate no more failures than ${hosts.length - 1}. Use an odd number of hosts.`,
    );
  }
  return EXIT_CODES.ok;
}

async function createFiles(directory: string, hosts: readonly string[]): Promise<readonly string[]> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  if ((await readdir(directory)).length > 0) {
    const advice = 'Choose a new or empty directory, or pass --update to change its hosts.';
    throw refusal(`${directory} is not empty; its files may be in use`, advice);
  }
  const { clusterFiles } = await import('../../cluster/cluster-files.ts');
  const { writeClusterDirectory } = await import('../../cluster/cluster-directory.ts');
  return writeClusterDirectory(directory, await clusterFiles(hosts, directory));
}

async function updateFiles(directory: string, hosts: readonly string[]): Promise<readonly string[]> {
  const { updateCluster } = await import('../../cluster/update-cluster.ts');
  const { readClusterDirectory, writeClusterDirectory } = await import('../../cluster/cluster-directory.ts');
  const before = await readClusterDirectory(directory);
  return writeClusterDirectory(directory, await updateCluster(before, hosts), before);
}

function describeUpdate(name: string, files: readonly string[]): string {
  if (files.length === 0) return `Nothing to change in ${name}.`;
  return `Updated ${name}. If the hosts have changed, run "reeve coordinator members" before you copy the files to the current members.`;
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
