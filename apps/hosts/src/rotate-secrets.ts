import { createHash, createPrivateKey, randomBytes, X509Certificate } from 'node:crypto';
import { refusal, usageError } from '@reeve/command/cli-error';
import { type Certificate, createAuthority } from './certificates.ts';
import {
  AGENT_CERTIFICATE,
  type ClusterFiles,
  createAgentKeyStore,
  createKeyStore,
  createPassword,
  editFiles,
  listHosts,
  USERS,
} from './cluster-files.ts';
import { METRICS_TOKEN_FILE } from './serve-files.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g;
const TRUST_STORES = /(^|\/)ca\.pem$/;
const PASSWORD_FILES = /\/jaas\.conf$/;
const PREVIOUS_PASSWORD = /(?<!\s)\s+previous_[^\s=]+="[^"]*"/g;
const HOST_TOKENS = /\/metrics\.token$/;
const HOST_SECRETS = /\/(jaas\.conf|ca\.pem|(tls|agent)\.pem)$/;
/** Identifies the secrets that all hosts run with. Only a directory that `reeve cluster` operates has it. */
export const APPLIED_FILE = 'applied.sha256';
const FINISH_FIRST = 'Complete it with "reeve rotate finish" first.';

/** Issues new keys and certificates to every host. */
export async function rotateCertificates(before: ClusterFiles): Promise<ClusterFiles> {
  const authority = readAuthority(before);
  const files = new Map(before);
  for (const host of listHosts(before)) {
    files.set(`${host}/tls.pem`, await createKeyStore(host, authority));
    files.set(`${host}/${AGENT_CERTIFICATE}`, await createAgentKeyStore(authority));
  }
  return files;
}

/** Creates a new authority. The old one stays trusted until `finishRotation`. @throws CliError `refused` */
export async function rotateAuthority(files: ClusterFiles): Promise<ClusterFiles> {
  if (listRetiredAuthorities(files).length > 0) throw refusal('The authority is already being rotated', FINISH_FIRST);
  // OpenSSL finds an issuer by its name, so the two must differ.
  const { certificate, key } = await createAuthority(`Reeve ${randomBytes(4).toString('hex')}`);
  return editFiles(files, TRUST_STORES, (text) => certificate + text).set('ca-key.pem', key);
}

/** Gives each generated user a new password, and Prometheus a new token. The old ones stay valid until `finishRotation`. @throws CliError */
export function rotatePasswords(before: ClusterFiles): ClusterFiles {
  if (hasPreviousPasswords(before)) throw refusal('The passwords are already being rotated', FINISH_FIRST);
  let files = before;
  for (const user of USERS) {
    const password = createPassword();
    const entry = new RegExp(`\\buser_${user}\\s*=\\s*("[^"]*"|[^\\s;]+)`);
    const login = new RegExp(`\\bsasl:${user}:[^\\s"']+`, 'g');
    files = editFiles(files, PASSWORD_FILES, (text) =>
      text.replace(
        entry,
        (_, old: string) => `user_${user}="${password}" previous_${user}="${old.replaceAll('"', '')}"`,
      ),
    );
    files = editFiles(files, /\.(env|auth)$/, (text) => text.replaceAll(login, `sasl:${user}:${password}`));
  }
  return rotateMetricsToken(files);
}

/** A host accepts each line of its file. The new token goes right above the old one. */
function rotateMetricsToken(files: ClusterFiles): ClusterFiles {
  const old = files.get(METRICS_TOKEN_FILE)?.trim();
  if (!old) return files;
  const token = `${createPassword()}\n`;
  return editFiles(files, HOST_TOKENS, (text) => text.replace(old, () => token + old)).set(METRICS_TOKEN_FILE, token);
}

function removePreviousToken(files: ClusterFiles): ClusterFiles {
  const token = files.get(METRICS_TOKEN_FILE)?.trim();
  if (!token || !hasPreviousPasswords(files)) return files;
  const isKept = (_: string, at: number, lines: readonly string[]) => lines[at - 1] !== token;
  return editFiles(files, HOST_TOKENS, (text) => `${text.trim().split('\n').filter(isKept).join('\n')}\n`);
}

/** Records that all hosts run with the secrets of these files, which allows `finishRotation`. */
export function markApplied(files: ClusterFiles): ClusterFiles {
  return new Map(files).set(APPLIED_FILE, `${hashSecrets(files)}\n`);
}

/** Removes the old passwords, the old token and the old authority. @throws CliError `refused` */
export function finishRotation(files: ClusterFiles): ClusterFiles {
  const retired = listRetiredAuthorities(files);
  const findIssuer = (host: string) => {
    const certificate = new X509Certificate(files.get(`${host}/tls.pem`) ?? '');
    return retired.find((pem) => certificate.verify(new X509Certificate(pem).publicKey));
  };
  const late = listHosts(files).find((host) => findIssuer(host) !== undefined);
  if (late !== undefined) {
    throw refusal(
      `The certificate of ${late} is from the old authority`,
      'Run "reeve rotate certificates", and copy the files to every host first.',
    );
  }
  if (retired.length > 0 || hasPreviousPasswords(files)) requireApplied(files);
  const trusting = editFiles(removePreviousToken(files), TRUST_STORES, (text) =>
    retired.reduce((rest, pem) => rest.replace(pem, ''), text),
  );
  return editFiles(trusting, PASSWORD_FILES, (text) => text.replaceAll(PREVIOUS_PASSWORD, ''));
}

/** Returns the authority that issues new certificates. @throws CliError `usage` */
export function readAuthority(files: ClusterFiles): Certificate {
  const key = files.get('ca-key.pem') ?? '';
  const certificate = listTrusted(files).find((pem) => new X509Certificate(pem).checkPrivateKey(createPrivateKey(key)));
  if (certificate !== undefined) return { certificate, key };
  throw usageError('No certificate in ca.pem belongs to ca-key.pem', 'Restore both files from the same copy.');
}

function requireApplied(files: ClusterFiles): void {
  if (!files.has(APPLIED_FILE) || files.get(APPLIED_FILE)?.trim() === hashSecrets(files)) return;
  throw refusal(
    'Some hosts may still use the old secrets, and would be locked out',
    `Run "reeve cluster apply" for all hosts first. If you install the files by hand, delete ${APPLIED_FILE}.`,
  );
}

function hashSecrets(files: ClusterFiles): string {
  const secrets = [...files].flatMap(([path, text]) => (HOST_SECRETS.test(path) ? `${path}\n${text}` : []));
  return createHash('sha256').update(secrets.toSorted().join('\n')).digest('hex');
}

/** Authorities that the operator has added are never retired. */
function listRetiredAuthorities(files: ClusterFiles): readonly string[] {
  const { certificate } = readAuthority(files);
  const isGenerated = (pem: string) => /^CN=Reeve( [0-9a-f]{8})?$/.test(new X509Certificate(pem).subject);
  return listTrusted(files).filter((pem) => pem !== certificate && isGenerated(pem));
}

function listTrusted(files: ClusterFiles): readonly string[] {
  return files.get('ca.pem')?.match(CERTIFICATE) ?? [];
}

function hasPreviousPasswords(files: ClusterFiles): boolean {
  return [...files].some(([path, text]) => PASSWORD_FILES.test(path) && text.search(PREVIOUS_PASSWORD) >= 0);
}
