import type { Client } from '@reeve/client';
import { type Context, withClient } from '@reeve/command/context';
import { plainName } from '@reeve/command/input/names';
import type { ConfigOptions, JsonValue } from '@reeve/configuration';
import type { Command } from 'commander';

/** Builds the options for the configuration classes: path, author and the schemas of Reeve's own keys. */
export async function configOptions({ settings }: Context, author?: string): Promise<ConfigOptions> {
  const { buildPlatformSchemas } = await import('@reeve/tasks');
  const path = configPath(settings);
  return { path, schemas: buildPlatformSchemas(), ...(author !== undefined && { author }) };
}

/** The root znode of the configuration. */
export function configPath({ root }: { readonly root: string }): string {
  return `${root}/config`;
}

/** Runs `work` with a session and the configuration options. */
export async function withConfig<T>(
  context: Context,
  author: string | undefined,
  work: (client: Client, options: ConfigOptions) => Promise<T>,
): Promise<T> {
  const options = await configOptions(context, author);
  return withClient(context, (client) => work(client, options));
}

/** Adds `--comment` and `--author`. */
export function withAuthorOptions(command: Command): Command {
  return command
    .option('-m, --comment <text>', 'Comment to record in the history')
    .option('--author <name>', 'Author to record in the history (default: user@host)', plainName);
}

/** Formats a value for a shell: strings verbatim, anything else as JSON. */
export function valueText(value: JsonValue | undefined): string {
  if (value === undefined) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}
