import { decodePem, messageOf } from '@reeve/base';
import { type ClientTls, followTlsFiles } from '@reeve/client/tls';
import { usageError } from '../cli-error.ts';
import { contentsSync } from './contents.ts';

/** The TLS settings of a client: paths of PEM files and the server name. */
export interface TlsFiles {
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly servername: string | undefined;
}

/** Reads the PEM files, and reads them again for each new connection. Returns no options without TLS. */
export function clientTls(files: TlsFiles | undefined): { readonly tls?: ClientTls } {
  return files === undefined ? {} : { tls: followTlsFiles(files, (field, file) => readPem(`--tls-${field}`, file)) };
}

export function readPem(option: string, file: string): Buffer {
  try {
    return Buffer.from(decodePem(contentsSync(file)));
  } catch (error) {
    throw usageError(`Cannot read ${option} ${file}: ${messageOf(error)}`);
  }
}
