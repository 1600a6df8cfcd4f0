import { createHash, randomBytes } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { decodeText, type Logger, messageOf, silent } from '@reeve/base';
import type { SaslOptions } from '@reeve/replica';
import { isListeningAt, OWNER_USER } from '@reeve/wire';
import type { OwnerCredential } from './generated-secrets.ts';
import { type LoginModule, parseJaas } from './jaas.ts';
import type { IdentityConfig, JaasConfig } from './security-config.ts';
import { SecurityError } from './security-error.ts';

const USER_PREFIX = 'user_';
/** Reeve only: a second password for the time of a rotation. */
const PREVIOUS_PREFIX = 'previous_';
const NONCE_BYTES = 30;

const CRYPTOGRAPHY: Pick<SaslOptions, 'md5' | 'nonce'> = {
  md5: (bytes) => createHash('md5').update(bytes).digest(),
  nonce: () => randomBytes(NONCE_BYTES).toString('base64'),
};

/**
 * Builds the SASL options of a server whose only user is its owner. A client that found the credential by itself
 * logs in as `owner@IP:PORT`, so that a process on another port cannot relay the login.
 *
 * @param addresses the addresses that the server listens on
 */
export function ownerSaslServer({ file, password }: OwnerCredential, addresses: readonly string[]): SaslOptions {
  const prefix = `${OWNER_USER}@`;
  const isOwner = (user: string) =>
    user === OWNER_USER || (user.startsWith(prefix) && isListeningAt(addresses, user.slice(prefix.length)));
  return {
    ...CRYPTOGRAPHY,
    passwordOf: (user) => (isOwner(user) ? password : undefined),
    ownerOffer: { file, addresses },
    superUsers: new Set(),
    failed: 'close',
  };
}

/**
 * Builds the server's SASL options from the users in the JAAS file. Each login uses the file's current contents.
 *
 * @throws SecurityError
 */
export async function saslServer(
  { jaas, ...config }: IdentityConfig,
  logger: Logger = silent,
): Promise<SaslOptions | undefined> {
  if (jaas === undefined) return undefined;
  const getPasswords = followPasswords(jaas, logger);
  return {
    ...CRYPTOGRAPHY,
    passwordOf: (user) => getPasswords().get(USER_PREFIX + user),
    previousPasswordOf: (user) => getPasswords().get(PREVIOUS_PREFIX + user),
    superUsers: config.saslSuperUsers,
    failed: config.saslFailed,
  };
}

/** Checks the file at each call, so that a client is never rejected for a password that is already on disk. */
function followPasswords(jaas: JaasConfig, logger: Logger): () => ReadonlyMap<string, string> {
  const { file } = jaas;
  let version = readVersion(file);
  let passwords = readPasswords(jaas);
  return () => {
    const current = readVersion(file);
    if (current === undefined || current === version) return passwords;
    version = current;
    try {
      passwords = readPasswords(jaas);
      logger.info({ event: 'passwords_reloaded', file }, 'reloaded the SASL users');
    } catch (error) {
      const message = 'cannot load the changed JAAS file; keeping the previous users';
      logger.error({ event: 'passwords_unusable', reason: messageOf(error) }, message);
    }
    return passwords;
  };
}

/** Returns undefined for a missing file, and for a pipe, which can be read only once. */
function readVersion(file: string): string | undefined {
  try {
    const stats = statSync(file);
    return stats.isFile() ? `${stats.ino} ${stats.size} ${stats.ctimeMs}` : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the passwords by option name, such as `user_bob`. */
function readPasswords(jaas: JaasConfig): ReadonlyMap<string, string> {
  const passwords = new Map(digestModules(jaas).flatMap(({ options }) => [...options]));
  if (![...passwords.keys()].some((name) => name.startsWith(USER_PREFIX)))
    throw unusable(jaas, `section ${jaas.section} defines no users; add user_NAME="PASSWORD"`);
  // As in ZooKeeper, the override applies only if the user `super` is defined.
  if (jaas.superPassword !== undefined && passwords.has('user_super')) passwords.set('user_super', jaas.superPassword);
  return passwords;
}

function digestModules(jaas: JaasConfig): readonly LoginModule[] {
  const parsed = parseJaas(readJaasFile(jaas));
  if ('reason' in parsed) throw unusable(jaas, `line ${parsed.line}: ${parsed.reason}`);
  const modules = parsed.get(jaas.section);
  if (modules === undefined) throw unusable(jaas, `the file has no section named ${jaas.section}`);
  const other = modules.find(({ name }) => !name.endsWith('DigestLoginModule'));
  if (other === undefined) return modules;
  throw unusable(jaas, `${other.name} is not supported; use DigestLoginModule (DIGEST-MD5)`);
}

function readJaasFile({ file }: JaasConfig): string {
  try {
    return decodeText(readFileSync(file), { source: file });
  } catch (error) {
    const reason = `cannot read the file: ${messageOf(error)}`;
    throw new SecurityError({ code: 'security_file_unreadable', setting: SETTING, file, reason }, { cause: error });
  }
}

const SETTING = 'java.security.auth.login.config';

function unusable({ file }: JaasConfig, reason: string): SecurityError {
  return new SecurityError({ code: 'jaas_unusable', setting: SETTING, file, reason });
}
