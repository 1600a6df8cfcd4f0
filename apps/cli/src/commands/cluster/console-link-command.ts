import { hostname } from 'node:os';
import { type CliError, notFound, refusal } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { readPerson } from '../../input/read-person.ts';
import type { CliCommand } from '../action.ts';

interface RawLink {
  readonly view?: true;
}

const LOOPBACK = /^https?:\/\/(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?$/;

export function addConsoleLink(command: CliCommand): void {
  command
    .command('link')
    .summary('Print a sign-in link for a running console')
    .description('Print a single-use sign-in link for a running web console. The link expires after one day.')
    .option('--view', 'Grant read-only access')
    .examples('reeve console link', 'reeve console link --view')
    .run(printLink);
}

async function printLink(context: Context, { view }: RawLink): Promise<void> {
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
}

/** Whether a browser on this machine is likely to reach the console. */
function isReachable({ url, host }: { readonly url: string; readonly host: string }): boolean {
  return host === hostname() || !LOOPBACK.test(url);
}

function noConsole({ settings: { connect, place } }: Context): CliError {
  const namespaceSuffix = place.namespace === 'default' ? '' : ` for namespace ${place.namespace}`;
  const advice = 'Start one with "reeve console", which also prints a link, or with "reeve serve".';
  return notFound(`No web console is running at ${connect}${namespaceSuffix}`, advice);
}
