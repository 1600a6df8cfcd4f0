import { codeOf } from '@reeve/base';
import type { Context } from '@reeve/command/context';
import { clientTls } from '@reeve/command/input/tls-files';
import { withConnectionDiagnosis } from '@reeve/command/processes/wait-for-coordinator';
import type { ConfigFollower } from '@reeve/configuration';
import type { Command } from 'commander';
import type { Pairs } from '../../input/pairs.ts';
import { type RawStart, startService, withStartTimeout } from '../../processes/start-service.ts';
import { configPath } from './config-access.ts';

/** How long to wait for a coordinator when there are no cached values to start with. */
const CONNECT_MS_MAX = 15_000;

/** Parsed options of commands that watch config keys. */
export interface RawFollowing extends RawStart {
  readonly id?: string;
  readonly label?: Pairs;
  readonly known?: string;
}

/** Adds `--id`, `--known` and `--start-timeout`. */
export function withFollowOptions(command: Command): Command {
  return withStartTimeout(command)
    .option('--id <id>', 'Stable subscriber id for percentage rollouts (default: host name)')
    .option(
      '--known <file>',
      'Cache the last known values in this file, and use them if no coordinator is reachable at start-up',
    );
}

/**
 * Starts watching keys, across session expiry. Resolves once the values are loaded. The caller must stop the follower.
 */
export function startFollowing(context: Context, keys: readonly string[], raw: RawFollowing): Promise<ConfigFollower> {
  return startService(context, raw, () => startFollower(context, keys, raw));
}

async function startFollower(
  { settings, signal }: Context,
  keys: readonly string[],
  { id, label, known }: RawFollowing,
): Promise<ConfigFollower> {
  const [{ connect, createClient }, { ConfigFollower }, { AccessRules, withRoleCheck }] = await Promise.all([
    import('@reeve/client'),
    import('@reeve/configuration'),
    import('@reeve/access'),
  ]);
  const { connect: servers, root, auth, tls } = settings;
  const secured = clientTls(tls);
  const open = () => {
    const access = new AccessRules();
    const client = createClient({ servers, auth, ...secured, aclOf: access.aclOf });
    // Load the access rules first: the follower registers a znode, which needs the right ACL.
    access.followSoon(client, root);
    return withRoleCheck(client, root);
  };
  const follower = new ConfigFollower(open, {
    path: configPath(settings),
    follow: keys,
    ...(id !== undefined && { id }),
    ...(label !== undefined && { labels: label }),
    ...(known !== undefined && { file: known }),
  });
  try {
    await follower.start({ signal, timeoutMs: CONNECT_MS_MAX });
  } catch (error) {
    if (codeOf(error) !== 'deadline_exceeded') throw error;
    await withConnectionDiagnosis(settings, async () => (await connect({ servers, auth, ...secured })).close());
    throw error;
  }
  return follower;
}
