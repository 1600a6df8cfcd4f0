import { resolve } from 'node:path';
import type { ListenSecurity } from '@reeve/agent/token-server';
import { followTlsFiles } from '@reeve/client/tls';
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { readPem } from './tls-files.ts';

/** Parsed options for TLS on the port that serves logs and releases. */
export interface RawListenCertificate {
  readonly listenCert?: string | undefined;
  readonly listenKey?: string | undefined;
  readonly listenPlain?: boolean | undefined;
}

/** Adds `--listen-cert`, `--listen-key` and `--listen-plain`. @param served what the port serves */
export function withListenCertificate(command: Command, served: string): Command {
  return command
    .option('--listen-cert <file>', `Certificate for serving ${served} (env: REEVE_LISTEN_CERT; default: --tls-cert)`)
    .option('--listen-key <file>', 'Private key of --listen-cert (env: REEVE_LISTEN_KEY; default: in its file)')
    .option('--listen-plain', `Serve ${served} unencrypted although the cluster uses TLS (env: REEVE_LISTEN_PLAIN=1)`);
}

/** Any of the options replaces all of the variables. @throws CliError `usage` */
export function resolveListenCertificate(raw: RawListenCertificate): RawListenCertificate {
  const { REEVE_LISTEN_CERT: cert, REEVE_LISTEN_KEY: key, REEVE_LISTEN_PLAIN: plain } = process.env;
  const inherited = { listenCert: cert || undefined, listenKey: key || undefined, listenPlain: plain === '1' };
  const { listenCert, listenKey, listenPlain } =
    (raw.listenCert ?? raw.listenKey ?? raw.listenPlain) === undefined ? inherited : raw;
  if (listenCert === undefined) {
    if (listenKey !== undefined) throw usageError('--listen-key requires --listen-cert');
    return { listenPlain };
  }
  if (listenPlain) throw usageError('--listen-plain cannot be used with --listen-cert');
  return { listenCert: resolve(listenCert), listenKey: resolve(listenKey ?? listenCert) };
}

/** Reads the files, and reads them again for each connection. @throws CliError `usage` */
export function readListenCertificate(raw: RawListenCertificate): ListenSecurity['listenCertificate'] {
  const { listenCert: cert, listenKey: key, listenPlain } = resolveListenCertificate(raw);
  if (cert === undefined) return listenPlain ? 'plain' : undefined;
  return followTlsFiles({ cert, key }, (field, file) => readPem(`--listen-${field}`, file));
}

/** Returns the variables that give a child process these settings. */
export function toListenEnvironment({ listenCert, listenKey, listenPlain }: RawListenCertificate) {
  return {
    REEVE_LISTEN_CERT: listenCert,
    REEVE_LISTEN_KEY: listenKey,
    REEVE_LISTEN_PLAIN: listenPlain ? '1' : undefined,
  };
}
