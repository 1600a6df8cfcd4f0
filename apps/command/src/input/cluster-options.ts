import type { Command } from 'commander';
import { quote, usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';

const HOST = /^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$|^[0-9a-fA-F:]+$/;

/** The options of `withBackupOptions`. */
export interface RawBackups {
  readonly backups?: string;
  readonly secrets?: string;
}

/** Adds the options that configure the scheduled backups of a cluster's hosts. */
export function withBackupOptions(command: Command): Command {
  return command
    .option(
      '--backups <destination>',
      's3://BUCKET/PREFIX, or a directory on the hosts, for hourly backups (default: /var/backups/reeve)',
      optionValue(parseDestination),
    )
    .option('--secrets <file>', 'File with environment variables for the servers, such as AWS_SECRET_ACCESS_KEY');
}

/** Parses a place that the hosts can reach. @throws CliError `usage` */
export function parseDestination(given: string): string {
  const text = given.trim().replace(/^s3:/i, 's3:');
  if (/^(s3:\/\/[^/\s]|\/.)/.test(text)) return text;
  throw usageError(`Invalid destination ${quote(given)}`, 'Use s3://BUCKET/PREFIX, or an absolute path on the hosts.');
}

/** @throws CliError `usage` */
export function parseHost(given: string): string {
  const host = given.trim();
  if (HOST.test(host)) return host;
  throw usageError(`Invalid host name or IP address ${quote(given)}`, 'Examples: db1.example.com, 10.0.0.1.');
}

/** @throws CliError `usage` */
export function parseHosts(text: string): readonly string[] {
  const hosts = text.split(/[\s,]+/).flatMap((host) => (host === '' ? [] : parseHost(host)));
  if (hosts.length === 0) throw usageError('--hosts is empty', 'Example: --hosts a,b,c.');
  if (new Set(hosts).size < hosts.length) throw usageError('--hosts lists a host twice', 'List each host once.');
  return hosts;
}
