import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readTextSync } from '@reeve/command/input/text-input';
import ignore, { type Ignore } from 'ignore';

/** Lists the files to leave out of a release, in gitignore syntax. It is not uploaded itself. */
export const IGNORE_FILE = '.reeveignore';

export interface ReleaseFiles {
  /** Files, symbolic links and empty directories, sorted. Other directories are implied by their contents. */
  readonly entries: readonly string[];
  /** Sockets, pipes and devices, which an archive cannot hold. */
  readonly skipped: readonly string[];
}

/** The rules of one ignore file. They match paths relative to `prefix`, its directory. */
interface IgnoreRules {
  readonly prefix: string;
  readonly rules: Ignore;
}

/** Lists the contents of a release directory, applying the ignore file of each level. Does not follow links. */
export function listReleaseFiles(root: string): ReleaseFiles {
  const entries: string[] = [];
  const skipped: string[] = [];
  const visit = (prefix: string, inherited: readonly IgnoreRules[]) => {
    const rules = [...inherited, ...readIgnoreFile(root, prefix)];
    const before = entries.length;
    for (const entry of readdirSync(join(root, prefix), { withFileTypes: true })) {
      const path = `${prefix}${entry.name}${entry.isDirectory() ? '/' : ''}`;
      if (entry.name === IGNORE_FILE || isIgnored(path, rules)) continue;
      if (entry.isDirectory()) visit(path, rules);
      else (entry.isFile() || entry.isSymbolicLink() ? entries : skipped).push(path);
    }
    if (prefix !== '' && entries.length === before) entries.push(prefix);
  };
  visit('', []);
  return { entries: entries.toSorted(), skipped: skipped.toSorted() };
}

function readIgnoreFile(root: string, prefix: string): readonly IgnoreRules[] {
  const file = join(root, prefix, IGNORE_FILE);
  if (!existsSync(file)) return [];
  return [{ prefix, rules: createRules().add(readTextSync(file)) }];
}

function createRules(): Ignore {
  // Without `allowRelativePaths`, the library throws for legal names such as "...".
  return ignore({ ignorecase: false, allowRelativePaths: true });
}

/** As in git, the innermost ignore file with a matching rule decides. */
function isIgnored(path: string, levels: readonly IgnoreRules[]): boolean {
  for (const { prefix, rules } of levels.toReversed()) {
    const { ignored, unignored } = rules.test(path.slice(prefix.length));
    if (ignored || unignored) return ignored;
  }
  return false;
}

const SECRET_NAMES = [
  /^\.(git|hg|svn|ssh|aws|gnupg|kube|npmrc|netrc|pgpass|pypirc|envrc|git-credentials|htpasswd)$/,
  /\.env$|^\.env[.-](?!.*(example|sample|template|dist)$)/,
  /^id_(rsa|dsa|ecdsa|ed25519)$/,
  /\.(pem|key|p12|pfx|jks|keystore|tfstate)$/,
  /^(credentials|secrets?|service[-_]?account.*)\.(json|ya?ml|toml)$/,
];

/**
 * Finds the paths whose names suggest credentials or repository history. A directory is reported once.
 *
 * @param allowed patterns of the paths to leave out, in gitignore syntax
 */
export function findLikelySecrets(paths: readonly string[], allowed: readonly string[] = []): readonly string[] {
  const found = new Set<string>();
  const rules = createRules().add(allowed.map((pattern) => pattern.replace(/^\.\//, '/')));
  for (const path of paths) {
    const names = path.split('/');
    const at = names.findIndex((name) => name === 'node_modules' || isSecretName(name));
    // Published packages are full of test keys, and none of them is the user's.
    if (at >= 0 && names[at] !== 'node_modules' && !rules.ignores(path)) found.add(names.slice(0, at + 1).join('/'));
  }
  return [...found];
}

function isSecretName(name: string): boolean {
  return SECRET_NAMES.some((pattern) => pattern.test(name.toLowerCase()));
}
