import { hostname } from 'node:os';
import { CliError, refusal } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { readPerson } from '../../input/read-person.ts';
import { type Act, examples } from '../action.ts';

interface RawLink {
  readonly view?: true;
}

const LOOPBACK = /^https?:\/\/(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?$/;

export function addConsoleLink(command: Command, act: Act): void {
  const link = command
    .command('link')
    .summary('Print a sign-in link for a running console')
    .description('Print a single-use sign-in link for a running web console. The link expires after one day.')
    .option('--view', 'Grant read-only access');
  withSettings(link)
    .addHelpText('after', examples('reeve console link', 'reeve console link --view'))
    .action((raw: RawLink, self: Command) => act(self, (context) => printLink(context, raw)));
}

async function printLink(context: Context, { view }: RawLink): Promise<ExitCode> {
  const { LINK_MS, LinkStore, linkTo, newLinkKey } = await import('@reeve/console/links');
  const key = newLinkKey(view === true ? 'read' : 'operate');
  const now = Date.now();
  const place = await withClient(context, async (client) => {
    const store = new LinkStore(client, context.settings.root);
    const running = await store.consoles();
    const consoles = running.filter(({ links }) => links !== false);
    if (running.length > 0 && consoles.length === 0)
      throw refusal(
        'The console was started with --no-links',
        `Sign in at ${running[0]?.url}. In an emergency, enter an API key from "reeve token create" there.`,
      );
    const found = consoles.find((one) => isReachable(one)) ?? consoles[0];
    if (found === undefined) throw noConsole(context);
    await store.add([{ ...key, owner: await readPerson(client) }], now);
    return found;
  });
  const link = linkTo(place.url, key);
  await context.output.show({ console: link, host: place.host, expiresAt: now + LINK_MS }, () => link);
  if (!isReachable(place))
    context.output.note(`This link only works on ${place.host}: the console listens on a loopback address.`);
  return EXIT_CODES.ok;
}

/** Whether a browser on this machine is likely to reach the console. */
function isReachable({ url, host }: { readonly url: string; readonly host: string }): boolean {
  return host === hostname() || !LOOPBACK.test(url);
}

function noConsole({ settings: { connect, place } }: Context): CliError {
  const namespaceSuffix = place.namespace === 'default' ? '' : ` for namespace ${place.namespace}`;
  const advice = 'Start one with "reeve console", which also prints a link, or with "reeve serve".';
  const facts = { code: 'not_found', exitCode: EXIT_CODES.notFound, advice } as const;
  return new CliError(facts, `No web console is running at ${connect}${namespaceSuffix}`);
}
