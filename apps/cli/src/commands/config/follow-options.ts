import { codeOf } from '@reeve/base';
import type { ConfigFollower } from '@reeve/configuration';
import type { Command } from 'commander';
import type { Context } from '../../context.ts';
import type { Pairs } from '../../input/pairs.ts';
import { clientTls } from '../../input/tls-files.ts';
import { reach } from '../../processes/wait-for-coordinator.ts';
import { configPath } from './config-access.ts';

/** How long a command waits for a coordinator, milliseconds, when it has no file to begin with. */
const REACH_MS_MAX = 15_000;

/** The options of commands that follow keys. */
export interface RawFollowing {
  readonly id?: string;
  readonly label?: Pairs;
  readonly known?: string;
}

/** Adds the options of commands that follow keys. */
export function withFollowing(command: Command): Command {
  return command
    .option('--id <id>', 'who follows, for roll-outs by share; the same each time (default: the host)')
    .option(
      '--known <file>',
      'keep the last known values in this file, and begin with them when no coordinator answers',
    );
}

/** Follows keys, over lost sessions too. Resolves when their values are known. Stop it. */
export async function startFollowing(
  { settings, signal }: Context,
  keys: readonly string[],
  { id, label, known }: RawFollowing,
): Promise<ConfigFollower> {
  const [{ connect, createClient }, { ConfigFollower }, { AccessRules, tellingStrangers }] = await Promise.all([
    import('@reeve/client'),
    import('@reeve/configuration'),
    import('@reeve/access'),
  ]);
  const { connect: servers, root, auth, tls } = settings;
  const open = () => {
    const access = new AccessRules();
    const client = createClient({ servers, auth, ...clientTls(tls), aclOf: access.aclOf });
    // Before the follower asks for anything: it says that it follows after that, and the znode is to be closed.
    access.followSoon(client, root);
    return tellingStrangers(client, root);
  };
  const follower = new ConfigFollower(open, {
    path: configPath(settings),
    follow: keys,
    ...(id !== undefined && { id }),
    ...(label !== undefined && { labels: label }),
    ...(known !== undefined && { file: known }),
  });
  try {
    await follower.start({ signal, timeoutMs: REACH_MS_MAX });
  } catch (error) {
    if (codeOf(error) !== 'deadline_exceeded') throw error;
    await reach(settings, async () => (await connect({ servers, auth, ...clientTls(tls) })).close());
    throw error;
  }
  return follower;
}
