import { readFile, stat } from 'node:fs/promises';
import { type Logger, messageOf } from '@reeve/base';
import { SecurityError } from '../security/security-error.ts';

const BYTES_MIN = 16;
const READABLE_BY_OTHERS = 0o077;
const SETTING = 'reeve.ensembleSecretFile';

/**
 * Reads the ensemble's shared secret, without trailing line breaks.
 *
 * @throws SecurityError
 */
export async function readEnsembleSecret(file: string, logger: Logger): Promise<Buffer> {
  const secret = await contents(file);
  if (secret.length < BYTES_MIN) {
    const reason = `the secret must have at least ${BYTES_MIN} random bytes. Generate it with "openssl rand -hex 32".`;
    throw new SecurityError({ code: 'ensemble_secret_unusable', setting: SETTING, file, reason });
  }
  const { mode } = await stat(file);
  if ((mode & READABLE_BY_OTHERS) !== 0) {
    logger.warn(
      { event: 'ensemble_secret_exposed', file },
      `other users can read the ensemble secret; run "chmod 600 ${file}"`,
    );
  }
  return secret;
}

async function contents(file: string): Promise<Buffer> {
  try {
    const bytes = await readFile(file);
    return Buffer.from(bytes.toString('latin1').replace(/(?<![\r\n])[\r\n]+$/, ''), 'latin1');
  } catch (error) {
    const reason = `${messageOf(error)}. All members need the same secret, readable by this user. Generate it with "openssl rand -hex 32".`;
    const facts = { code: 'security_file_unreadable', setting: SETTING, file, reason } as const;
    throw new SecurityError(facts, { cause: error });
  }
}
