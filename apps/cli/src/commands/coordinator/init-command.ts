import { mkdir, readdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { quote, refusal, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { parseDestination, parseHosts, type RawBackups, withBackupOptions } from '@reeve/command/input/cluster-options';
import { optionValue } from '@reeve/command/input/option-value';
import { readTextSync } from '@reeve/command/input/text-input';
import type { Output } from '@reeve/command/output/output';
import { withOutputOptions } from '@reeve/command/settings';
import type { CliCommand } from '../action.ts';

interface RawInit extends RawBackups {
  readonly hosts: readonly string[];
  readonly database?: string;
  readonly blobs?: string;
  readonly update?: true;
  readonly restore?: true;
}

/** The options that only a new directory takes. */
const FIRST_OPTIONS = ['backups', 'secrets', 'database', 'blobs'] as const;

export function addInit(program: CliCommand): void {
  program
    .command('init')
    .summary('Generate certificates, credentials and settings for a cluster')
    .description(
      'Generate TLS certificates, credentials for each role, a Prometheus configuration, and one directory per host ' +
        'with its settings and its systemd unit. Makes no network connections.',
    )
    .argument('<directory>', 'Directory for the files; keep it secret')
    .requiredOption('--hosts <names>', 'Comma-separated host names or IP addresses', parseHosts)
    .with(withBackupOptions)
    .option(
      '--database <url>',
      'PostgreSQL URL or @FILE, for history on two hosts (default: SQLite on the first host)',
      parseDatabase,
    )
    .option(
      '--blobs <url>',
      'Keep large values in s3://BUCKET/PREFIX, or with "disk" on the first host only (default: in --database; without it, several hosts refuse them)',
      optionValue(parseBucket),
    )
    .option('--update', 'Change the hosts of an existing directory, and keep its secrets and edits')
    .option('--restore', 'With --update, allow all hosts to be new, because they will start from a backup')
    .globals(withOutputOptions)
    .examples(
      'reeve init cluster --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --backups s3://bucket/reeve --blobs s3://bucket/values --secrets s3.env',
      'reeve init cluster --update --hosts 10.0.0.1,10.0.0.3,10.0.0.4',
    )
    .run(init);
}

async function init({ output }: Context, name: string, raw: RawInit): Promise<void> {
  const { hosts, update } = raw;
  const directory = resolve(name);
  const files = await (update ? updateFiles(output, directory, raw) : createFiles(output, directory, raw));
  await output.show({ directory, hosts, files }, () => (update ? describeUpdate(name, files, raw) : nextSteps(name)));
  if (hosts.length % 2 === 0) {
    output.note(
      `${hosts.length} coordinators tolerate no more failures than ${hosts.length - 1}. Use an odd number of hosts.`,
    );
  }
}

async function createFiles(output: Output, directory: string, raw: RawInit): Promise<readonly string[]> {
  if (raw.restore) throw usageError('--restore requires --update', 'Add --update, or remove --restore.');
  if (raw.blobs === 'disk' && raw.database !== undefined)
    throw usageError('--blobs disk cannot be used with --database', 'Remove it: PostgreSQL keeps the large values.');
  const { noteLocalBackups, readServeChoices } = await import('@reeve/hosts/serve-choices');
  const choices = await readServeChoices(raw);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  if ((await readdir(directory)).length > 0) {
    const advice = 'Choose a new or empty directory, or pass --update to change its hosts.';
    throw refusal(`${directory} is not empty; its files may be in use`, advice);
  }
  const { clusterFiles } = await import('@reeve/hosts/cluster-files');
  const { addServeFiles, placeHistory } = await import('@reeve/hosts/serve-files');
  const { writeClusterDirectory } = await import('@reeve/hosts/cluster-directory');
  const settingsOf = placeHistory(raw.hosts, raw);
  const files = addServeFiles(await clusterFiles(raw.hosts, directory), { ...choices, settingsOf });
  noteLocalBackups(output, raw);
  if (raw.hosts.length > 1 && (raw.blobs ?? raw.database) === undefined) {
    output.note(
      `This cluster refuses large values, such as payloads and results over 256 KiB, because they would be lost with one host. To keep them in S3 or PostgreSQL, pass --blobs s3://BUCKET/PREFIX or --database postgres://…, or set history.blobs in ${raw.hosts[0]}/reeve.yaml at any time.`,
    );
  }
  return writeClusterDirectory(directory, files);
}

async function updateFiles(output: Output, directory: string, raw: RawInit): Promise<readonly string[]> {
  const misplaced = FIRST_OPTIONS.find((option) => raw[option] !== undefined);
  if (misplaced !== undefined) {
    throw usageError(
      `--${misplaced} cannot be used with --update`,
      "Edit reeve.yaml or serve.env in each host's directory.",
    );
  }
  const { updateCluster, writeUpdate } = await import('@reeve/hosts/update-cluster');
  const { readClusterDirectory } = await import('@reeve/hosts/cluster-directory');
  const { noteOutdatedCopies } = await import('@reeve/hosts/serve-choices');
  const before = await readClusterDirectory(directory);
  const after = await updateCluster(before, raw.hosts, raw);
  await noteOutdatedCopies(output, after);
  return writeUpdate(directory, { before, after });
}

function describeUpdate(name: string, files: readonly string[], { restore }: { readonly restore?: boolean }): string {
  if (files.length === 0) return `Nothing to change in ${name}.`;
  if (restore)
    return `Updated ${name}. Copy the files to the new hosts, and restore the same backup on each before you start them.`;
  return `Updated ${name}. If the hosts have changed, run "reeve cluster add", "remove" or "replace". With separate units, run "reeve coordinator members" before you copy the files to the current members.`;
}

function nextSteps(name: string): string {
  return `Wrote ${name}. Keep a safe copy: it contains the credentials for the cluster, and a restore needs it.

1. Install and start the hosts, over ssh:
   reeve cluster apply ${name}
2. Copy ${name}/prometheus_config to your Prometheus server.
3. Load your own credentials:
   set -a; . ${name}/operator.env; set +a
4. Give ${name}/submitter.env to applications that submit tasks, and ${name}/viewer.env to read-only users.`;
}

function parseDatabase(given: string): string {
  const url = (given.startsWith('@') ? readTextSync(given.slice(1)) : given).trim();
  if (/^postgres(ql)?:\/\/\S+$/i.test(url)) return url;
  // The message does not quote the URL, which may contain a password.
  throw usageError('--database is not a PostgreSQL URL', 'Example: postgres://reeve:PASSWORD@db/reeve.');
}

function parseBucket(given: string): string {
  if (given.trim() === 'disk') return 'disk';
  if (/^\s*s3:/i.test(given)) return parseDestination(given);
  throw usageError(`Invalid blob store ${quote(given)}`, 'Use s3://BUCKET/PREFIX, or "disk".');
}
