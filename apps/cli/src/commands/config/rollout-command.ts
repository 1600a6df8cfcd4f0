import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { nameArgument } from '@reeve/command/name-kinds';
import { count } from '@reeve/command/output/format';
import { renderTable } from '@reeve/command/output/table';
import type { ConfigRollouts, RolloutFollower, RolloutStatus } from '@reeve/configuration';
import type { Command } from 'commander';
import type { Act } from '../action.ts';
import { withAuthorOptions, withConfig, withSettingsAndExamples } from './config-access.ts';
import { type RawStage, stageText, toStage, withStageOptions } from './stage-options.ts';

interface RawEnd {
  readonly comment?: string;
  readonly author?: string;
}

/** `reeve config rollout`: staged rollouts of config changes. */
export function addConfigRollout(config: Command, act: Act): void {
  const rollout = config
    .command('rollout')
    .summary('Manage staged rollouts')
    .description(
      'Manage staged rollouts. Start one with "reeve config set --share" or "--label", refer to it by any of ' +
        'its keys, and finish it with "complete" or "abort".',
    );
  const keyed = (name: string, description: string) =>
    rollout
      .command(name)
      .description(description)
      .addArgument(nameArgument('config_key', '<key>', 'Any key in the rollout'));
  withSettingsAndExamples(
    rollout
      .command('status')
      .description('Show active rollouts and the subscribers that have applied them.')
      .addArgument(nameArgument('config_key', '[key]', 'Any key in the rollout (default: all rollouts)')),
    'reeve config rollout status',
    'reeve config rollout status billing/limits/max',
  ).action((key: string | undefined, _raw: object, self: Command) => act(self, (context) => showStatus(context, key)));
  withSettingsAndExamples(
    withStageOptions(keyed('advance', 'Change the percentage or labels that a rollout targets.')),
    'reeve config rollout advance billing/limits/max --share 50%',
  ).action((key: string, raw: RawStage, self: Command) => act(self, (context) => advance(context, key, raw)));
  withSettingsAndExamples(
    withAuthorOptions(keyed('complete', 'Publish the new values to all subscribers.')),
    'reeve config rollout complete billing/limits/max',
  ).action((key: string, raw: RawEnd, self: Command) => act(self, (context) => complete(context, key, raw)));
  withSettingsAndExamples(
    withAuthorOptions(keyed('abort', 'Abort a rollout. All subscribers return to the published values.')),
    'reeve config rollout abort billing/limits/max',
  ).action((key: string, raw: RawEnd, self: Command) => act(self, (context) => abort(context, key, raw)));
  withSettingsAndExamples(
    rollout.command('followers').description('List subscribers and the version that each has applied.'),
    'reeve config rollout followers',
  ).action((_raw: object, self: Command) => act(self, showFollowers));
}

async function withRollouts<T>(
  context: Context,
  author: string | undefined,
  work: (rollouts: ConfigRollouts) => Promise<T>,
): Promise<T> {
  const { ConfigRollouts } = await import('@reeve/configuration');
  return withConfig(context, author, (client, options) => work(new ConfigRollouts(client, options)));
}

async function showStatus(context: Context, key: string | undefined): Promise<ExitCode> {
  const { output, signal } = context;
  const found = await withRollouts(context, undefined, async (rollouts) => {
    const keys =
      key === undefined ? (await rollouts.list({ signal })).map(({ entries }) => entries[0]?.key ?? '') : [key];
    return Promise.all(keys.map((one) => rollouts.status(one, { signal })));
  });
  for (const status of found) await output.show(status, () => statusText(status));
  if (found.length === 0) output.note('No active rollouts.');
  return EXIT_CODES.ok;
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

async function advance(context: Context, key: string, raw: RawStage): Promise<ExitCode> {
  const stage = toStage(raw);
  if (stage === undefined)
    throw usageError(
      'No rollout stage was specified',
      'Pass --share or --label. To target all subscribers, use "complete".',
    );
  await withRollouts(context, undefined, (rollouts) => rollouts.advance(key, stage, { signal: context.signal }));
  await context.output.show({ key, stage }, () => `Rollout of ${key} advanced to ${stageText(stage)}`);
  return EXIT_CODES.ok;
}

async function complete(context: Context, key: string, { comment, author }: RawEnd): Promise<ExitCode> {
  const options = { comment, signal: context.signal };
  const revision = await withRollouts(context, author, (rollouts) => rollouts.complete(key, options));
  await context.output.show({ key, revision }, () => `version ${revision}: ${key} published to all subscribers`);
  return EXIT_CODES.ok;
}

async function abort(context: Context, key: string, { comment, author }: RawEnd): Promise<ExitCode> {
  const options = { comment, signal: context.signal };
  await withRollouts(context, author, (rollouts) => rollouts.abort(key, options));
  await context.output.show({ key }, () => `Rollout of ${key} aborted`);
  return EXIT_CODES.ok;
}

async function showFollowers(context: Context): Promise<ExitCode> {
  const { output, signal } = context;
  const followers = await withRollouts(context, undefined, (rollouts) => rollouts.followers({ signal }));
  if (output.format === 'json') {
    for (const follower of followers) await output.json(follower);
    return EXIT_CODES.ok;
  }
  type Row = (typeof followers)[number];
  const columns = [
    { head: 'SUBSCRIBER', text: ({ id }: Row) => id },
    {
      head: 'VERSION',
      text: ({ applied }: Row) => String(Math.max(0, ...Object.values(applied))),
      align: 'right' as const,
    },
    { head: 'LABELS', text: ({ labels }: Row) => labelText(labels).trim() },
    { head: 'KEYS', text: ({ follows }: Row) => (follows.length === 0 ? 'all' : follows.join(' ')) },
  ];
  await output.line(renderTable(columns, followers, output));
  return EXIT_CODES.ok;
}
