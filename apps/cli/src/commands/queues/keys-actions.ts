import { formatDuration } from '@reeve/base';
import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import { listLimitedKeys, releaseKey } from '@reeve/operations/limits/limited-keys';
import { checkRateTarget, getSession, limitKeys } from '@reeve/sdk/following';
import { LIMIT_NAME_ADVICE, toLimitSetting } from '@reeve/tasks';
import { withEach } from './pause-actions.ts';
import { formatUpdate, RATE_COLUMN, type RateFields, toRateFields, updateRate } from './rate-actions.ts';
import type { RawRate } from './rate-options.ts';

/** Parsed options of `reeve keys set`. */
export interface RawKeySet extends RawRate {
  readonly limit?: number | 'none';
}

interface Key extends RateFields {
  readonly key: string;
  readonly limit: number | undefined;
  readonly heldUntil: number | undefined;
}

export async function listKeys(context: Context): Promise<void> {
  const { output, signal } = context;
  const found = await withReeve(context, (reeve) => {
    const { connection, layout } = getSession(reeve);
    return connection.run((client, request) => listLimitedKeys(client, layout, request), { signal });
  });
  const now = Date.now();
  const keys = found.map(({ key, limit, rate, heldUntil }): Key => ({ key, limit, ...toRateFields(rate), heldUntil }));
  const columns: readonly Column<Key>[] = [
    { head: 'KEY', text: ({ key }) => key },
    { head: 'LIMIT', text: ({ limit }) => String(limit ?? ''), align: 'right' },
    RATE_COLUMN,
    {
      head: 'HELD',
      text: ({ heldUntil }) => (heldUntil === undefined ? '' : `for ${formatDuration(heldUntil - now)}`),
    },
  ];
  await showTable(output, columns, keys);
  if (keys.length === 0) output.note('No key has a limit. Set one with "reeve keys set FAMILY --rate 10/s".');
}

export async function setKeys(
  context: Context,
  names: readonly string[],
  { limit, ...raw }: RawKeySet,
): Promise<ExitCode> {
  if ((limit ?? raw.rate ?? raw.burst) === undefined)
    throw usageError('No setting was specified', 'Pass --rate or --limit.');
  const changes = names.map((name) => ({
    target: checkRateTarget({ kind: 'key', name }),
    concurrency: limit === undefined ? undefined : { setting: requireLimitSetting(name), limit },
  }));
  const { output, signal } = context;
  return withEach(context, changes, async (client, layout, { target, concurrency }) => {
    const rate = await updateRate(context, { ...raw, client, layout, target });
    if (concurrency !== undefined)
      await limitKeys(client, layout, { ...concurrency, name: target.name, by: localIdentity(), signal });
    const result = { key: target.name, ...(typeof limit === 'number' && { limit }), ...rate };
    await output.show(result, () => formatUpdate(target.name, rate));
  });
}

export async function releaseKeys(context: Context, names: readonly string[]): Promise<ExitCode> {
  const { output, signal } = context;
  for (const name of names) checkRateTarget({ kind: 'key', name });
  return withEach(context, names, async (client, layout, key) => {
    const done = (await releaseKey(client, layout, { key, signal })) ? 'released' : 'was not held';
    await output.show({ key, done }, () => `${key}  ${done}`);
  });
}

function requireLimitSetting(name: string): string {
  const setting = toLimitSetting(name);
  if (setting !== undefined) return setting;
  throw usageError(`Cannot set a concurrency limit for ${quote(name)}`, LIMIT_NAME_ADVICE);
}
