import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { count } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { renderTable } from '@reeve/command/output/table';
import type { ConfigRollouts, RolloutFollower, RolloutStatus } from '@reeve/configuration';
import type { CliCommand } from '../action.ts';
import { withAuthorOptions, withConfig } from './config-access.ts';
import { type RawStage, stageText, toStage, withStageOptions } from './stage-options.ts';

interface RawEnd {
  readonly comment?: string;
  readonly author?: string;
}

/** `reeve config rollout`: staged rollouts of config changes. */
export function addConfigRollout(config: CliCommand): void {
  const rollout = config
    .command('rollout')
    .summary('Manage staged rollouts')
    .description(
      'Manage staged rollouts. Start one with "reeve config set --share" or "--label", refer to it by any of ' +
        'its keys, and finish it with "complete" or "abort".',
    );
  const keyed = (name: string, description: string) =>
    rollout.command(name).description(description).nameArgument('config_key', '<key>', 'Any key in the rollout');
  rollout
    .command('status')
    .description('Show active rollouts and the subscribers that have applied them.')
    .nameArgument('config_key', '[key]', 'Any key in the rollout (default: all rollouts)')
    .examples('reeve config rollout status', 'reeve config rollout status billing/limits/max')
    .run(showStatus);
  keyed('advance', 'Change the percentage or labels that a rollout targets.')
    .with(withStageOptions)
    .examples('reeve config rollout advance billing/limits/max --share 50%')
    .run(advance);
  keyed('complete', 'Publish the new values to all subscribers.')
    .with(withAuthorOptions)
    .examples('reeve config rollout complete billing/limits/max')
    .run(complete);
  keyed('abort', 'Abort a rollout. All subscribers return to the published values.')
    .with(withAuthorOptions)
    .examples('reeve config rollout abort billing/limits/max')
    .run(abort);
  rollout
    .command('followers')
    .description('List subscribers and the version that each has applied.')
    .examples('reeve config rollout followers')
    .run(showFollowers);
}

async function withRollouts<T>(
  context: Context,
  author: string | undefined,
  work: (rollouts: ConfigRollouts) => Promise<T>,
): Promise<T> {
  const { ConfigRollouts } = await import('@reeve/configuration');
  return withConfig(context, author, (client, options) => work(new ConfigRollouts(client, options)));
}

async function showStatus(context: Context, key: string | undefined): Promise<void> {
  const { output, signal } = context;
  const found = await withRollouts(context, undefined, async (rollouts) => {
    const keys =
      key === undefined ? (await rollouts.list({ signal })).map(({ entries }) => entries[0]?.key ?? '') : [key];
    return Promise.all(keys.map((one) => rollouts.status(one, { signal })));
  });
  for (const status of found) await output.show(status, () => statusText(status));
  if (found.length === 0) output.note('No active rollouts.');
}

function statusText({ id, stage, entries, author, comment, followers }: RolloutStatus): string {
  const changes = entries.map(({ key, value }) =>
    value === undefined ? `  ${key} deleted` : `  ${key} = ${JSON.stringify(value)}`,
  );
  const number = (state: RolloutFollower['state']) => followers.filter((follower) => follower.state === state).length;
  const due = number('applied') + number('due');
  const lines = followers.map(({ id, state, labels }) => `  ${state.padEnd(8)} ${id}${labelText(labels)}`);
  return [
    `Rollout ${id} to ${stageText(stage)}, by ${author}${comment === undefined ? '' : `: ${comment}`}`,
    ...changes,
    `Applied by ${number('applied')} of ${count(due, 'targeted subscriber')} (${followers.length} in total)`,
    ...lines,
  ].join('\n');
}

function labelText(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => ` ${name}=${value}`)
    .join('');
}

async function advance(context: Context, key: string, raw: RawStage): Promise<void> {
  const stage = toStage(raw);
  if (stage === undefined)
    throw usageError(
      'No rollout stage was specified',
      'Pass --share or --label. To target all subscribers, use "complete".',
    );
  await withRollouts(context, undefined, (rollouts) => rollouts.advance(key, stage, { signal: context.signal }));
  await context.output.show({ key, stage }, () => `Rollout of ${key} advanced to ${stageText(stage)}`);
}

async function complete(context: Context, key: string, { comment, author }: RawEnd): Promise<void> {
  const options = { comment, signal: context.signal };
  const revision = await withRollouts(context, author, (rollouts) => rollouts.complete(key, options));
  await context.output.show({ key, revision }, () => `version ${revision}: ${key} published to all subscribers`);
}

async function abort(context: Context, key: string, { comment, author }: RawEnd): Promise<void> {
  const options = { comment, signal: context.signal };
  await withRollouts(context, author, (rollouts) => rollouts.abort(key, options));
  await context.output.show({ key }, () => `Rollout of ${key} aborted`);
}

async function showFollowers(context: Context): Promise<void> {
  const { output, signal } = context;
  const followers = await withRollouts(context, undefined, (rollouts) => rollouts.followers({ signal }));
  const columns: readonly Column<(typeof followers)[number]>[] = [
    { head: 'SUBSCRIBER', text: ({ id }) => id },
    { head: 'VERSION', text: ({ applied }) => String(Math.max(0, ...Object.values(applied))), align: 'right' },
    { head: 'LABELS', text: ({ labels }) => labelText(labels).trim() },
    { head: 'KEYS', text: ({ follows }) => (follows.length === 0 ? 'all' : follows.join(' ')) },
  ];
  if (output.format === 'json') for (const follower of followers) await output.json(follower);
  else await output.line(renderTable(columns, followers, output));
}
