import { messageOf } from '@reeve/base';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import type { Output } from '@reeve/command/output/output';
import type { ConfigEvent, KeyChange } from '@reeve/configuration';
import { addPair } from '../../input/pairs.ts';
import { addRoleHint } from '../../role-hint.ts';
import type { CliCommand } from '../action.ts';
import { type RawFollowing, startFollowing, withFollowOptions } from './follow-options.ts';

export function addConfigWatch(config: CliCommand): void {
  config
    .command('watch')
    .summary('Print changes as they happen')
    .description('Print the old and new value of each change until interrupted. Reconnects automatically.')
    .nameArgument('config_key', '[keys...]', 'Keys or key prefixes (default: all keys)')
    .option('--label <name=value>', 'Subscriber label for targeted rollouts (can be repeated)', addPair)
    .with(withFollowOptions)
    .examples('reeve config watch', 'reeve config watch billing flags/new-ui --json')
    .run(watchKeys);
}

async function watchKeys(context: Context, keys: readonly string[], raw: RawFollowing): Promise<ExitCode> {
  const { output, signal } = context;
  const follower = await startFollowing(context, keys, raw);
  const events = follower.events[Symbol.asyncIterator]();
  signal.addEventListener('abort', () => void follower.stop(), { once: true });
  try {
    output.note(`Watching ${keys.length === 0 ? 'all keys' : keys.join(', ')}: ${follower.state}`);
    for (let next = await events.next(); next.done !== true; next = await events.next())
      await showEvent(context, next.value);
  } finally {
    await follower.stop();
  }
  return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
}

const FAILED = { file: 'Cannot use the --known file', report: 'Cannot register as a subscriber' } as const;

async function showEvent({ output, settings }: Context, event: ConfigEvent): Promise<void> {
  switch (event.kind) {
    case 'changed':
      if (output.format === 'json') return output.json(event);
      for (const change of event.changes) await output.line(changeText(change, event, output));
      return;
    case 'moved':
      return output.note(event.to === 'stale' ? 'Disconnected; changes will be reported after reconnecting' : event.to);
    case 'failed':
      return output.note(`${FAILED[event.what]}: ${messageOf(await addRoleHint(event.cause, settings.root))}`);
    case 'lost':
      throw event.cause;
  }
}

function changeText(
  { key, before, after }: KeyChange,
  { author, comment }: Extract<ConfigEvent, { kind: 'changed' }>,
  { colors }: Output,
): string {
  const value = (one: KeyChange['before']) => (one === undefined ? colors.dim('none') : JSON.stringify(one));
  const by = author === undefined ? '' : colors.dim(`  (${author}${comment === undefined ? '' : `: ${comment}`})`);
  return `${key}: ${value(before)} -> ${value(after)}${by}`;
}
