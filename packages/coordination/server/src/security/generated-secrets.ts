import { createHmac, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, link, mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { ignoreCodes, messageOf, silent } from '@reeve/base';
import { StorageError } from '@reeve/storage';
import { formatOwnerFile, OWNER_FILE, parseOwnerFile } from '@reeve/wire';
import type { CoordinatorConfig } from '../config/config.ts';
import { readEnsembleSecret } from '../peers/ensemble-secret.ts';
import { SecurityError } from './security-error.ts';

const SECRET_BYTES = 32;
const PRIVATE = { mode: 0o600, flag: 'wx', flush: true } as const;

/** The credential of the user who owns the data directory. */
export interface OwnerCredential {
  readonly file: string;
  readonly password: string;
}

/**
 * Loads the owner's credential, or creates it. Members derive it from their secret, so that one copy is valid on all.
 *
 * @throws StorageError or SecurityError
 */
export async function loadOwnerCredential({ dataDirectory, ensemble }: CoordinatorConfig): Promise<OwnerCredential> {
  const file = resolve(dataDirectory, OWNER_FILE);
  const { secretFile } = ensemble?.security ?? {};
  const secret = secretFile === undefined ? undefined : await readEnsembleSecret(secretFile, silent);
  try {
    const stored = parseOwnerFile((await readFile(file, 'latin1').catch(ignoreCodes('ENOENT'))) ?? '');
    const derived = secret && createHmac('sha256', secret).update(OWNER_FILE).digest('hex');
    const password = derived ?? stored ?? randomBytes(SECRET_BYTES).toString('hex');
    if (password === stored) await chmod(file, PRIVATE.mode);
    else {
      await rm(`${file}.tmp`, { force: true });
      await writeFile(`${file}.tmp`, formatOwnerFile(password), PRIVATE);
      await rename(`${file}.tmp`, file);
    }
    return { file, password };
  } catch (error) {
    const facts = { code: 'directory_unusable', directory: dataDirectory, reason: messageOf(error) } as const;
    throw new StorageError(facts, { cause: error });
  }
}

/**
 * Gives members that have neither a secret nor TLS the secret of their user. They all run on this machine.
 *
 * @throws SecurityError
 */
export async function withEnsembleSecret(config: CoordinatorConfig): Promise<CoordinatorConfig> {
  const { ensemble, allowAnonymous } = config;
  if (allowAnonymous || ensemble === undefined || (ensemble.security.secretFile ?? ensemble.security.tls))
    return config;
  let file = '';
  try {
    file = join(process.env.XDG_STATE_HOME || join(homedir(), '.local/state'), 'reeve/ensemble.secret');
    if (!existsSync(file)) await createOnce(file);
    return { ...config, ensemble: { ...ensemble, security: { ...ensemble.security, secretFile: file } } };
  } catch (error) {
    const reason = `cannot create this default: ${messageOf(error)}. Set it to a file with the output of "openssl rand -hex 32", the same on each member.`;
    const facts = { code: 'ensemble_secret_unusable', setting: 'reeve.ensembleSecretFile', file, reason } as const;
    throw new SecurityError(facts, { cause: error });
  }
}

/** Members start at the same time. The first link wins, and no member reads a partial file. */
async function createOnce(file: string): Promise<void> {
  const temporary = `${file}.${randomBytes(8).toString('hex')}`;
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  try {
    await writeFile(temporary, `${randomBytes(SECRET_BYTES).toString('hex')}\n`, PRIVATE);
    await link(temporary, file).catch(ignoreCodes('EEXIST'));
  } finally {
    await rm(temporary, { force: true });
  }
}
