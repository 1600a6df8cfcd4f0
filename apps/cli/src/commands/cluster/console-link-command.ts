import { hostname } from 'node:os';
import type { Command } from 'commander';
import { CliError } from '../../cli-error.ts';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';

interface RawLink {
  readonly view?: true;
}

const LOOPBACK = /^https?:\/\/(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?$/;

/** `reeve console link`. */
export function addConsoleLink(command: Command, act: Act): void {
  const link = command
    .command('link')
    .summary('print a link to the console that runs')
    .description(
      'Prints a link to the web console that runs. It lets in the first browser that opens it, within a day.',
    )
    .option('--view', 'for somebody who may only look');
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
    const consoles = await store.consoles();
    const found = consoles.find((one) => isNear(one)) ?? consoles[0];
    if (found === undefined) throw noConsole(context);
    await store.add([key], now);
    return found;
  });
  const link = linkTo(place.url, key);
  await context.output.show({ console: link, host: place.host, expiresAt: now + LINK_MS }, () => link);
  if (!isNear(place)) context.output.note(`Only browsers on ${place.host} reach it: the console listens to no others.`);
  return EXIT_CODES.ok;
}

/** Whether a browser on this machine can open it, as far as one can tell. */
function isNear({ url, host }: { readonly url: string; readonly host: string }): boolean {
  return host === hostname() || !LOOPBACK.test(url);
}

function noConsole({ settings: { connect, place } }: Context): CliError {
  const whose = place.namespace === 'default' ? '' : ` for namespace ${place.namespace}`;
  const advice = 'Start one with "reeve console": it prints a link, too.';
  const facts = { code: 'not_found', exitCode: EXIT_CODES.notFound, advice } as const;
  return new CliError(facts, `no web console runs at ${connect}${whose}`);
}
