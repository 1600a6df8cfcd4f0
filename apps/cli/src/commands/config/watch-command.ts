import { messageOf } from '@reeve/base';
import type { ConfigEvent, KeyChange } from '@reeve/configuration';
import type { Command } from 'commander';
import { nameArgument } from '../../completion/name-kinds.ts';
import type { Context } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { addPair } from '../../input/pairs.ts';
import type { Output } from '../../output/output.ts';
import { namingRole } from '../../role-hint.ts';
import type { Act } from '../action.ts';
import { withPlaceAndExamples } from './config-access.ts';
import { type RawFollowing, startFollowing, withFollowing } from './follow-options.ts';

/** `reeve config watch`: what becomes of keys. */
export function addConfigWatch(config: Command, act: Act): void {
  const watch = config
    .command('watch')
    .summary('print changes as they happen')
    .description(
      'Prints each change of keys with old and new value, until Ctrl-C. Lives through lost connections and sessions.',
    )
    .addArgument(nameArgument('config_key', '[keys...]', 'keys, or trees of keys; everything unless given'))
    .option('--label <name=value>', 'be one with this label, for roll-outs; may be repeated', addPair);
  withPlaceAndExamples(
    withFollowing(watch),
    'reeve config watch',
    'reeve config watch billing flags/new-ui --json',
  ).action((keys: readonly string[], raw: RawFollowing, self: Command) =>
    act(self, (context) => watchKeys(context, keys, raw)),
  );
}

async function watchKeys(context: Context, keys: readonly string[], raw: RawFollowing): Promise<ExitCode> {
  const { output, signal } = context;
  const follower = await startFollowing(context, keys, raw);
  const events = follower.events[Symbol.asyncIterator]();
  signal.addEventListener('abort', () => void follower.stop(), { once: true });
  try {
    output.note(`watching ${keys.length === 0 ? 'everything' : keys.join(', ')}: ${follower.state}`);
    for (let next = await events.next(); next.done !== true; next = await events.next())
      await showEvent(context, next.value);
  } finally {
    await follower.stop();
  }
  return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
}

const FAILED = { file: 'the file of known values', report: 'not listed among those who follow' } as const;

async function showEvent({ output, settings }: Context, event: ConfigEvent): Promise<void> {
  switch (event.kind) {
    case 'changed':
      if (output.format === 'json') return output.json(event);
      for (const change of event.changes) await output.line(changeText(change, event, output));
      return;
    case 'moved':
      return output.note(event.to === 'stale' ? 'out of touch: changes are told later' : event.to);
    case 'failed':
      return output.note(`${FAILED[event.what]}: ${messageOf(await namingRole(event.cause, settings.root))}`);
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
