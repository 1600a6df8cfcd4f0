import { readFileSync } from 'node:fs';
import { copyArgument, decodePem, decodeText, messageOf } from '@reeve/base';
import type { AuthInfo, ClientTls } from '@reeve/client';
import { followTlsFiles } from '@reeve/client/tls';
import { requireKnownOptions } from '../options/known-options.ts';
import { invalidArgument } from '../submit/argument-checks.ts';

/** The credentials and TLS options that an application has set. */
export interface SecurityOptions {
  readonly auth?: readonly AuthInfo[] | undefined;
  readonly tls?: ClientTls | undefined;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Options for a throwaway local coordinator, to which the credentials and TLS settings of the environment do not apply. */
export const UNSECURED: SecurityOptions = { auth: [], tls: {} };

/**
 * Resolves credentials and TLS settings from the options, then from the variables that the CLI reads. An empty variable
 * counts as unset. @throws ReeveError `invalid_argument`
 */
export function resolveSecurity(
  options: SecurityOptions,
  env: Environment = process.env,
): { readonly auth: readonly AuthInfo[]; readonly tls: ClientTls | undefined } {
  if (!Array.isArray(options.auth ?? []))
    throw invalidArgument('auth must be an array.', {
      advice: "Use [{ scheme: 'digest', auth: Buffer.from('user:password') }].",
    });
  requireKnownOptions(options.tls ?? {}, { of: '"tls"', known: ['ca', 'cert', 'key', 'passphrase', 'servername'] });
  return {
    auth: copyArgument(options.auth) ?? parseAuth(env.REEVE_AUTH ?? ''),
    tls: options.tls === UNSECURED.tls ? undefined : (options.tls ?? readTls(env)),
  };
}

function parseAuth(text: string): readonly AuthInfo[] {
  const entries = splitLines(text).flatMap((line) =>
    line.startsWith('@') ? splitLines(readFile('REEVE_AUTH', line.slice(1), decodeText)) : [line],
  );
  return entries.map((entry) => {
    const colon = entry.indexOf(':');
    if (colon > 0) return { scheme: entry.slice(0, colon), auth: Buffer.from(entry.slice(colon + 1)) };
    // The entry may be a password, so the message does not quote it.
    throw invalidArgument('REEVE_AUTH has an entry without a scheme.', {
      advice: 'Use digest:user:password, sasl:user:password or @FILE.',
    });
  });
}

function splitLines(text: string): readonly string[] {
  return text.split(/[\r\n]+/).flatMap((line) => line.trim() || []);
}

function readTls(env: Environment): ClientTls | undefined {
  const { REEVE_TLS, REEVE_TLS_CA: ca, REEVE_TLS_CERT: cert, REEVE_TLS_KEY: key, REEVE_TLS_SERVERNAME: name } = env;
  if (Boolean(cert) !== Boolean(key)) {
    const [present, missing] = cert ? ['REEVE_TLS_CERT', 'REEVE_TLS_KEY'] : ['REEVE_TLS_KEY', 'REEVE_TLS_CERT'];
    throw invalidArgument(`${present} is set without ${missing}.`, { advice: 'Set both variables, or neither.' });
  }
  if (REEVE_TLS !== '1' && !(ca || cert || name)) return undefined;
  const paths = { ca, cert, key, servername: name };
  return followTlsFiles(paths, (field, file) => readPem(`REEVE_TLS_${field.toUpperCase()}`, file));
}

function readPem(variable: string, file: string): string {
  if (!file.includes('-----BEGIN')) return readFile(variable, file, decodePem);
  // The value may be a private key, so the message does not quote it.
  throw invalidArgument(`${variable} contains PEM text instead of a file path.`, {
    advice: 'Pass PEM text with the `tls` option.',
  });
}

function readFile(variable: string, source: string, decode: typeof decodeText): string {
  try {
    return decode(readFileSync(source), { source });
  } catch (error) {
    const message = `Cannot read the file in ${variable}: ${messageOf(error).slice(0, 200)}`;
    throw invalidArgument(message, { advice: `Correct the path, or unset ${variable}.` });
  }
}
