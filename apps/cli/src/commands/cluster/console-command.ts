import { setFlagsFromString } from 'node:v8';
import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import { type Context, checkNamespace } from '../../context.ts';
import type { ExitCode } from '../../exit-codes.ts';
import { NOTIFY_TO, notifyHost } from '../../input/notify-host.ts';
import { port } from '../../input/numbers.ts';
import { optionValue } from '../../input/option-value.ts';
import { ALLOW_ORIGIN, allowedOrigin } from '../../input/origin.ts';
import { headerName, proxyAddress, USER_HEADER } from '../../input/proxy.ts';
import { clientTls } from '../../input/tls-files.ts';
import { createLogger } from '../../logger.ts';
import { CONSOLE_PORT } from '../../processes/console-port.ts';
import { interruptible } from '../../processes/interruptible.ts';
import { serve } from '../../processes/serve.ts';
import { reach } from '../../processes/wait-for-coordinator.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import { addConsoleLink } from './console-link-command.ts';

interface RawConsole {
  readonly port: number;
  readonly host: string;
  readonly keyFile?: string;
  readonly publicUrl?: URL;
  readonly plain?: true;
  readonly notifyTo?: readonly string[];
  readonly allowOrigin?: readonly string[];
  readonly behindProxy?: readonly string[];
  readonly userHeader?: string;
}

const STOP_MS_MAX = 5_000;
/**
 * V8 lets a heap grow to four times what lives in it. A console has its tasks outside of the heap, and little in it: to collect
 * that more often takes milliseconds, and saves some 50 MiB while it reads.
 */
const HEAP_GROWTH = '--heap-growing-percent=50';
const LOOPBACK = /^(localhost|127\.\d+\.\d+\.\d+|::1)$/;

/** `reeve console`: the web console and the HTTP API. */
export function addConsole(program: Command, act: Act): void {
  const command = program
    .command('console')
    .summary('run the web console and the HTTP API')
    .description('Serves the web console and the HTTP API. Prints links: each lets in the first browser that opens it.')
    .option('--port <port>', 'port for browsers and programs, 0 for a free one', port, CONSOLE_PORT)
    .option('--host <address>', 'address that it listens on, "*" for all of this machine', '127.0.0.1')
    .option('--key-file <file>', 'keeps browsers let in when it starts again, and for other consoles; made if missing')
    .option('--public-url <url>', 'where people reach it, through a proxy: https://reeve.example.com', publicUrl)
    .option('--notify-to <hosts...>', NOTIFY_TO, notifyHost)
    .option('--allow-origin <origins...>', ALLOW_ORIGIN, allowedOrigin)
    .option(
      '--behind-proxy <addresses...>',
      'addresses of a proxy that logs people in: whoever it lets in may look',
      proxyAddress,
    )
    .option('--user-header <name>', `the header in which it says who they are (default: ${USER_HEADER})`, headerName)
    .option('--plain', 'serve other machines without TLS: whoever listens in sees keys and tasks');
  withSettings(command)
    .addHelpText('after', examples('reeve console', 'reeve console --key-file /var/lib/reeve/console-key'))
    .action((raw: RawConsole, self: Command) => act(self, (context) => runIt(context, raw)));
  addConsoleLink(command, act);
}

const publicUrl = optionValue((text) => {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol) && url.pathname === '/') return url;
  throw usageError(`"${text}" is no address of a console`, 'Say it like https://reeve.example.com.');
});

async function runIt(context: Context, raw: RawConsole): Promise<ExitCode> {
  requireSafety(raw);
  const { connect, place, auth, tls, logLevel } = context.settings;
  await checkNamespace(context);
  setFlagsFromString(HEAP_GROWTH);
  const [{ runConsole }, { keySecret }] = await Promise.all([
    import('@reeve/console'),
    import('../../input/key-secret.ts'),
  ]);
  const logger = await createLogger({ name: 'console', level: logLevel });
  const { host, port: wanted, publicUrl: url, notifyTo, allowOrigin: allowOrigins } = raw;
  const proxy = proxyIn(raw);
  const secret = keySecret(raw.keyFile);
  const reached = { connect, ...place, auth, ...clientTls(tls) };
  const start = () =>
    runConsole({ ...reached, host, port: wanted, publicUrl: url, notifyTo, allowOrigins, proxy, secret, logger });
  const running = await interruptible(reach(context.settings, start), context.stop);
  const { link, readOnlyLink } = running;
  const facts = { console: link, readOnly: readOnlyLink, port: running.port, connect, pid: process.pid };
  const whose = place.namespace === 'default' ? '' : `, namespace ${place.namespace}`;
  const links = `  ${link}\nfor those who may only look:\n  ${readOnlyLink}`;
  const sentence = `console of ${connect}${whose}:\n${links}\nEach link works once: "reeve console link" prints others.`;
  return serve(context, { facts, sentence, stop: () => running.stop(), stopMsMax: STOP_MS_MAX });
}

function proxyIn({ behindProxy: addresses, userHeader }: RawConsole) {
  if (addresses !== undefined) return { addresses, header: userHeader ?? USER_HEADER };
  if (userHeader === undefined) return undefined;
  throw usageError('nobody may say who people are in a header', 'Add --behind-proxy and the address of the proxy.');
}

/** Whoever has the key runs commands on the workers. @throws CliError `usage` */
function requireSafety({ host, publicUrl: url, plain }: RawConsole): void {
  if (LOOPBACK.test(host) || plain === true || url?.protocol === 'https:') return;
  const advice =
    'Put a proxy with TLS before it and say --public-url https://…, or add --plain where nobody can listen in.';
  throw usageError(`on ${host} other machines would send their keys in the clear`, advice);
}
