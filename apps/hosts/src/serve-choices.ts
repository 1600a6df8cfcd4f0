import { readFile } from 'node:fs/promises';
import { quote, usageError } from '@reeve/command/cli-error';
import type { RawBackups } from '@reeve/command/input/cluster-options';
import { loadEnvFiles } from '@reeve/command/input/env-file';
import type { Output } from '@reeve/command/output/output';
import type { ClusterFiles } from './cluster-files.ts';
import { LOCAL_BACKUPS, RULES_FILE, SERVE_UNIT, type ServeChoices, type ShippedFiles } from './serve-files.ts';

/** Reads the files that the options name. @throws CliError `usage` */
export async function readServeChoices({
  backups,
  secrets: file,
}: RawBackups): Promise<Omit<ServeChoices, 'settingsOf'>> {
  const secrets: Record<string, string> = {};
  await loadEnvFiles(file === undefined ? [] : [file], secrets);
  const wrong = Object.keys(secrets).find((name) => !/^[A-Za-z_]\w*$/.test(name) || name.startsWith('REEVE_'));
  if (wrong !== undefined) {
    const advice =
      'Use the file for variables such as AWS_ACCESS_KEY_ID, and options or reeve.yaml for the settings of Reeve.';
    throw usageError(`${file} cannot set ${quote(wrong)}`, advice);
  }
  return { shipped: await readShippedFiles(), backups, secrets };
}

/** Reads the unit and the alert rules from the `deploy` directory of this package. */
async function readShippedFiles(): Promise<ShippedFiles> {
  const read = (path: string) => readFile(new URL(`../deploy/${path}`, import.meta.resolve('#reeve')), 'utf8');
  return { unit: await read('systemd/reeve.service'), rules: await read('prometheus/reeve.rules.yaml') };
}

/** Returns the version of this package. */
export async function readOwnVersion(): Promise<string> {
  const manifest = await readFile(new URL('../package.json', import.meta.resolve('#reeve')), 'utf8');
  return (JSON.parse(manifest) as { readonly version: string }).version;
}

export function noteLocalBackups(output: Output, { backups }: RawBackups): void {
  if (backups !== undefined) return;
  output.note(
    `Backups go to ${LOCAL_BACKUPS} on each host, and are lost with the hosts. To keep them elsewhere, set backup.to in each reeve.yaml.`,
  );
}

/** The copies of the package's files are never replaced, because the operator may have edited them. */
export async function noteOutdatedCopies(output: Output, files: ClusterFiles): Promise<void> {
  const { unit, rules } = await readShippedFiles();
  const isOutdated = (path: string, text: string) =>
    (path === RULES_FILE && text !== rules) || (path.endsWith(`/${SERVE_UNIT}`) && text !== unit);
  const paths = [...files].flatMap(([path, text]) => (isOutdated(path, text) ? path : []));
  if (paths.length > 0) output.note(`Kept ${paths.join(', ')}. This version has another in node_modules/reeve/deploy.`);
}
