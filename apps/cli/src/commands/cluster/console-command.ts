import { resolve } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import type { Logger } from '@reeve/base';
import { type CertificateExpiry, findExpiry } from '@reeve/base/certificates';
import { followTlsFiles } from '@reeve/client/tls';
import { usageError } from '@reeve/command/cli-error';
import { type Context, checkNamespace, withClient } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { isLoopback } from '@reeve/command/input/listen-host';
import { NOTIFY_TO, notifyHost } from '@reeve/command/input/notify-host';
import { port } from '@reeve/command/input/numbers';
import { ALLOW_ORIGIN, allowedOrigin, publicUrl } from '@reeve/command/input/origin';
import { clientTls, readPem } from '@reeve/command/input/tls-files';
import { CONSOLE_PORT } from '@reeve/command/processes/console-port';
import { instructions, toHealth } from '@reeve/command/processes/parent';
import type { ConsoleOptions, RunningConsole } from '@reeve/console';
import { createLogger } from '../../logger.ts';
import { serve } from '../../processes/serve.ts';
import { type RawStart, startService, withStartTimeout } from '../../processes/start-service.ts';
import { type RawTaskLogs, serveTaskLogs, withTaskLogs } from '../../processes/task-logs.ts';
import { addSignOut } from '../access/people-commands.ts';
import type { CliCommand } from '../action.ts';
import { addConsoleLink } from './console-link-command.ts';
import { parseSignIn, type RawSignIn, withSignIn } from './console-sign-in.ts';

interface RawConsole extends RawStart, RawTaskLogs, RawSignIn {
  readonly port: number;
  readonly host: string;
  readonly apiPort?: number;
  readonly apiHost?: string;
  readonly keyFile?: string;
  readonly sharedKey?: true;
  readonly watchCertificate?: readonly string[];
  readonly plain?: true;
  readonly notifyTo?: readonly string[];
  readonly allowOrigin?: readonly string[];
}

const STOP_MS_MAX = 13_000;
/**
 * By default V8 lets the heap grow to four times its live size. The console keeps its task index off-heap, so more
 * frequent collections take only milliseconds and save about 50 MiB while it loads.
 */
const HEAP_GROWTH = '--heap-growing-percent=50';

/** `reeve console`: the web console and the HTTP API. */
export function addConsole(program: CliCommand): void {
  const command = program
    .command('console')
    .summary('Run the web console and HTTP API')
    .description('Serve the web console and HTTP API. Prints single-use sign-in links.')
    .option('--port <port>', 'HTTP port; 0 picks a free one', port, CONSOLE_PORT)
    .option('--host <address>', 'Address to listen on; "*" for all interfaces', '127.0.0.1')
    .option('--api-port <port>', 'Second port, with only the API for applications, browsers and HTTP workers', port)
    .option('--api-host <address>', 'Address of that port (default: that of --host)')
    .option(
      '--key-file <file>',
      'File with the secret that keeps browser sessions valid across restarts and consoles; created if missing',
    )
    .option('--shared-key', 'Derive that secret from the cluster instead of a file; requires the operator role')
    .option('--public-url <url>', 'External URL behind a reverse proxy, such as https://reeve.example.com', publicUrl)
    .option(
      '--watch-certificate <files...>',
      'PEM certificates to report before they expire, such as that of the proxy',
    )
    .option('--notify-to <hosts...>', NOTIFY_TO, notifyHost)
    .option('--allow-origin <origins...>', ALLOW_ORIGIN, allowedOrigin)
    .option('--plain', 'Allow remote access without TLS; API keys and tasks are sent unencrypted')
    .with(withSignIn, withStartTimeout, withTaskLogs)
    .examples('reeve console', 'reeve console --key-file /var/lib/reeve/console-key')
    .run(serveConsole);
  addConsoleLink(command);
  addSignOut(command);
}

async function serveConsole(context: Context, raw: RawConsole): Promise<ExitCode> {
  const { apiPort, apiHost } = raw;
  if (apiHost !== undefined && apiPort === undefined)
    throw usageError('--api-host requires --api-port', 'Add --api-port, such as --api-port 7339.');
  requireTls(raw);
  requireTls({ ...raw, host: apiHost ?? raw.host });
  if (raw.sharedKey && raw.keyFile !== undefined)
    throw usageError('Only one of --key-file and --shared-key can be used');
  const { connect, place, auth, tls, logLevel } = context.settings;
  const [{ deriveSharedSecret, runConsole }, { keySecret }] = await Promise.all([
    import('@reeve/console'),
    import('../../input/key-secret.ts'),
  ]);
  const logger = await createLogger({ name: 'console', level: logLevel });
  // A changed flag invalidates the code caches of the Node.js modules that are loaded after it.
  setFlagsFromString(HEAP_GROWTH);
  const { host, port: wanted, publicUrl: url, notifyTo, allowOrigin: allowOrigins } = raw;
  const signIn = await parseSignIn(raw);
  if (signIn.oidc !== undefined && raw.keyFile === undefined && !raw.sharedKey)
    logger.warn(
      { event: 'console_secret_temporary' },
      'without --key-file or --shared-key, sessions end at a restart and work on no other console',
    );
  const secret = keySecret(raw.keyFile);
  const connection = { connect, ...place, auth, ...clientTls(tls) };
  const options = {
    ...connection,
    host,
    port: wanted,
    apiHost,
    apiPort,
    gateway: instructions?.gateway,
    publicUrl: url,
    readCertificates: raw.watchCertificate && followCertificates(raw.watchCertificate),
    notifyTo,
    allowOrigins,
    ...signIn,
    secret,
    serveLogs: toLogServer(context, raw, logger),
    logger,
  };
  const running = await startService(context, { ...raw, logger }, async () => {
    await checkNamespace(context);
    if (!raw.sharedKey) return runConsole(options);
    const { ensureRoot } = await import('@reeve/operations/namespaces/namespace-roots');
    const { root } = context.settings;
    const shared = await withClient(context, async (client) => {
      // The console may start before the first master.
      await ensureRoot(client, root);
      return deriveSharedSecret(client, root, auth);
    });
    return runConsole({ ...options, secret: shared });
  });
  const { link, readOnlyLink } = running;
  const facts = {
    console: link,
    ...(raw.links && { readOnly: readOnlyLink }),
    port: running.port,
    ...(running.apiPort !== undefined && { apiPort: running.apiPort }),
    connect,
    pid: process.pid,
  };
  const namespaceSuffix = place.namespace === 'default' ? '' : `, namespace ${place.namespace}`;
  const api = running.apiPort === undefined ? '' : `\nThe API alone is on port ${running.apiPort}.`;
  const message = `Console for ${connect}${namespaceSuffix}:\n${formatLinks(running, raw)}${api}`;
  const health = async () => toHealth((await running.isConnected()) ? undefined : 'not connected to a coordinator');
  const probe = { health, metrics: running.readMetrics };
  return serve(context, { facts, message, probe, stop: () => running.stop(), stopMsMax: STOP_MS_MAX });
}

function toLogServer(context: Context, raw: RawTaskLogs, logger: Logger): ConsoleOptions['serveLogs'] {
  if (!raw.logs) return undefined;
  return async (withClient) => {
    const server = await serveTaskLogs(context, raw, { logger, withClient });
    await server.served;
    return server;
  };
}

function followCertificates(files: readonly string[]): () => readonly CertificateExpiry[] {
  const readers = files.map((file) => {
    const followed = followTlsFiles({ cert: file }, () => readPem('--watch-certificate', file));
    const read = () => findExpiry(resolve(file), followed.cert ?? '');
    if (read() === undefined) throw usageError(`--watch-certificate ${file} holds no certificate in PEM format`);
    return read;
  });
  return () => readers.flatMap((read) => read() ?? []);
}

function formatLinks(
  { link, readOnlyLink }: RunningConsole,
  { links, oidcIssuer, publicUrl: url }: RawConsole,
): string {
  const provider =
    oidcIssuer && `Users sign in through ${oidcIssuer.host}. Redirect URI: ${url?.origin}/api/v1/oidc/callback`;
  const lines = links
    ? [`  ${link}`, 'Read-only:', `  ${readOnlyLink}`, 'Each link works once. Run "reeve console link" for a new one.']
    : [`  ${link}`, 'Sign-in links are switched off.'];
  return [...lines, ...(provider ? [provider] : [])].join('\n');
}

/** A stolen API key can run commands on the workers, so remote access requires TLS. @throws CliError `usage` */
function requireTls({ host, publicUrl: url, plain }: RawConsole): void {
  if (isLoopback(host) || plain === true || url?.protocol === 'https:') return;
  const advice = 'Use a TLS proxy and pass --public-url https://…, or pass --plain on a trusted network.';
  throw usageError(`Refusing to listen on ${host} without TLS: API keys would be sent unencrypted`, advice);
}
