import type { Client } from '@reeve/client';
import type { Context } from '@reeve/command/context';
import { type ConfigOptions, ConfigReader, documentAt, type JsonValue } from '@reeve/configuration';
import { findIgnoredSettings, LENIENT_SETTINGS } from '@reeve/tasks';

const WARNINGS_MAX = 20;

export interface SettingsChange {
  readonly client: Client;
  readonly config: ConfigOptions;
  readonly set: Readonly<Record<string, JsonValue>>;
}

/** Prints and returns a warning for each new value in Reeve's own subtrees that has no effect. */
export async function warnAboutSettings(
  { output, signal }: Context,
  { client, config, set }: SettingsChange,
): Promise<readonly string[]> {
  const keys = Object.keys(set);
  const isBelow = (key: string, prefix: string) => key === prefix || key.startsWith(`${prefix}/`);
  const trees = LENIENT_SETTINGS.filter((tree) => keys.some((key) => isBelow(key, tree)));
  const warnings: string[] = [];
  for (const tree of trees) {
    // A value may need its siblings. The values of a staged rollout are not stored yet.
    const stored = await new ConfigReader(client, config).read(tree, { signal }).catch(() => []);
    const values = new Map([...stored.map(({ key, value }) => [key, value] as const), ...Object.entries(set)]);
    const ignored = findIgnoredSettings(tree, documentAt(values, tree));
    for (const { key, advice } of ignored
      .filter((found) => keys.some((key) => isBelow(found.key, key)))
      .slice(0, WARNINGS_MAX))
      warnings.push(`${key.slice(0, 200)} has no effect on Reeve. ${advice}`);
  }
  for (const warning of warnings) output.note(`Warning: ${warning}`);
  return warnings;
}
