import { createHash, randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { decodeText, messageOf } from '@reeve/base';
import type { SaslOptions } from '@reeve/replica';
import { type LoginModule, parseJaas } from './jaas.ts';
import type { IdentityConfig, JaasConfig } from './security-config.ts';
import { SecurityError } from './security-error.ts';

const USER_PREFIX = 'user_';
const NONCE_BYTES = 30;

/**
 * Builds the server's SASL options from the users in the JAAS file.
 *
 * @throws SecurityError
 */
export async function saslServer({ jaas, ...config }: IdentityConfig): Promise<SaslOptions | undefined> {
  if (jaas === undefined) return undefined;
  const passwords = await readPasswords(jaas);
  return {
    md5: (bytes) => createHash('md5').update(bytes).digest(),
    nonce: () => randomBytes(NONCE_BYTES).toString('base64'),
    passwordOf: (user) => passwords.get(user),
    superUsers: config.saslSuperUsers,
    failed: config.saslFailed,
  };
}

async function readPasswords(jaas: JaasConfig): Promise<ReadonlyMap<string, string>> {
  const passwords = new Map<string, string>();
  for (const { options } of await digestModules(jaas)) {
    for (const [name, value] of options) {
      if (name.startsWith(USER_PREFIX)) passwords.set(name.slice(USER_PREFIX.length), value);
    }
  }
  if (passwords.size === 0) throw unusable(jaas, `section ${jaas.section} defines no users; add user_NAME="PASSWORD"`);
  // As in ZooKeeper, the override applies only if the user `super` is defined.
  if (jaas.superPassword !== undefined && passwords.has('super')) passwords.set('super', jaas.superPassword);
  return passwords;
}

async function digestModules(jaas: JaasConfig): Promise<readonly LoginModule[]> {
  const parsed = parseJaas(await readJaasFile(jaas));
  if ('reason' in parsed) throw unusable(jaas, `line ${parsed.line}: ${parsed.reason}`);
  const modules = parsed.get(jaas.section);
  if (modules === undefined) throw unusable(jaas, `the file has no section named ${jaas.section}`);
  const other = modules.find(({ name }) => !name.endsWith('DigestLoginModule'));
  if (other === undefined) return modules;
  throw unusable(jaas, `${other.name} is not supported; use DigestLoginModule (DIGEST-MD5)`);
}

async function readJaasFile({ file }: JaasConfig): Promise<string> {
  try {
    return decodeText(await readFile(file), { source: file, otherwise: 'Latin-1' });
  } catch (error) {
    const reason = `cannot read the file: ${messageOf(error)}`;
    throw new SecurityError({ code: 'security_file_unreadable', setting: SETTING, file, reason }, { cause: error });
  }
}

const SETTING = 'java.security.auth.login.config';

function unusable({ file }: JaasConfig, reason: string): SecurityError {
  return new SecurityError({ code: 'jaas_unusable', setting: SETTING, file, reason });
}
