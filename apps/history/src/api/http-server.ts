import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import { closeServer, followCertificate, listenOn } from '@reeve/base/http';
import { setTimeout } from '@reeve/base/timers';
import type { ClientTls } from '@reeve/client';
import { TRANSFER_MS_MAX } from '@reeve/task-store';
import { HistoryError } from '../history-error.ts';

const REQUEST_MS_MAX = 30_000;
const DRAIN_MS_MAX = 2_000;
const CONNECTIONS_MAX = 1_000;

type Certificate = Pick<ClientTls, 'cert' | 'key'>;

export interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

export interface ListenOptions {
  /** `*` means all interfaces. */
  readonly host: string;
  readonly port: number;
  /** The server's certificate chain and private key. Read for each connection, so a getter can supply new ones. */
  readonly certificate?: Certificate | undefined;
  readonly logger: Logger;
  /** Sees each request first, and returns true if it responds itself, and limits the wait for the body. */
  readonly intercept?: (...call: Parameters<RequestListener>) => boolean;
}

export interface HttpServer {
  readonly port: number;
  /** Lets the requests in flight finish first. */
  stop(): Promise<void>;
}

/** @throws HistoryError `listen_failed` */
export async function listen(
  { host, port, certificate, logger, intercept }: ListenOptions,
  answer: (request: IncomingMessage, path: string) => Promise<Reply>,
): Promise<HttpServer> {
  const listener: RequestListener = (request, response) => {
    if (intercept?.(request, response) === true) return;
    const timer = setTimeout(() => request.complete || request.destroy(), REQUEST_MS_MAX).unref();
    request.once('close', () => clearTimeout(timer));
    answer(request, request.url?.split('?')[0] ?? '').then(
      ({ status, contentType, body }) => response.writeHead(status, { 'content-type': contentType }).end(body),
      (error: unknown) => {
        logger.debug({ reason: messageOf(error) }, 'history request failed');
        response.destroy();
      },
    );
  };
  try {
    const options = { requestTimeout: TRANSFER_MS_MAX, headersTimeout: REQUEST_MS_MAX };
    const server = certificate
      ? installCertificate(createTlsServer(options, listener), certificate, logger)
      : createServer(options, listener);
    server.maxConnections = CONNECTIONS_MAX;
    return { port: await listenOn(server, { host, port }), stop: () => closeServer(server, DRAIN_MS_MAX) };
  } catch (cause) {
    const advice = codeOf(cause)?.startsWith('ERR_')
      ? 'Check that --cert-file and --key-file hold a matching certificate and unencrypted key in PEM format.'
      : 'Choose another --port or --host.';
    const message = `Cannot listen on ${host}:${port}: ${messageOf(cause)}`;
    throw new HistoryError({ code: 'listen_failed', advice }, message, { cause });
  }
}

function installCertificate(server: TlsServer, certificate: Certificate, logger: Logger): TlsServer {
  return followCertificate(server, {
    certificate,
    onReloaded: () => logger.info({ event: 'history_certificate_reloaded' }, 'reloaded the TLS key and certificate'),
    onUnusable: (error) =>
      logger.error(
        { event: 'history_certificate_unusable', reason: messageOf(error) },
        'cannot load the changed TLS key or certificate; keeping the previous ones',
      ),
  });
}
