import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const CHECK_TIMEOUT_MS = 120_000;

/** Resolves to what this machine lacks, if anything. Rejects if it cannot find out, which fails the stage. */
export type Precondition = () => Promise<string | undefined>;

async function readOutput(program: string, ...args: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { timeout: CHECK_TIMEOUT_MS });
  return stdout.trim();
}

function succeeds(program: string, ...args: readonly string[]): Promise<boolean> {
  return readOutput(program, ...args).then(
    () => true,
    () => false,
  );
}

/** To build a git dependency, pnpm downloads the pnpm that its manifest names, and verifies the registry's signature. */
export const checkSignatures: Precondition = async () => {
  const { packageManager } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly packageManager: string };
  const [pnpm = ''] = packageManager.split('+');
  const { signatures = [] } = JSON.parse(await readOutput('npm', 'view', pnpm, 'dist', '--json'));
  return signatures.length > 0 ? undefined : `the npm registry serves no signature for ${pnpm}`;
};

export const checkRoot: Precondition = async () => {
  const isPermitted = process.getuid?.() === 0 && (await succeeds('unshare', '--mount', '--net', 'true'));
  return isPermitted ? undefined : 'tests of other users and of several machines need root and Linux namespaces';
};

export const checkDebian: Precondition = async () =>
  (await succeeds('dpkg-query', '--version')) ? undefined : "the tests use Debian's packages";

/** Tests fail without a package that Debian has, so that a broken installation is noticed. */
export const checkPackages: Precondition = async () => {
  const names = await readOutput('bash', '.ci/install-peers', '--list-installable');
  return names === '' ? undefined : `run .ci/install-peers as root, to install ${names.replaceAll('\n', ', ')}`;
};

/** Tests skip themselves without a program that cannot be installed. */
export const checkPrograms: Precondition = async () => {
  const names = await readOutput('bash', '.ci/install-peers', '--list-missing');
  return names === '' ? undefined : `.ci/install-peers could not install ${names.replaceAll('\n', ', ')}`;
};

export const checkPython: Precondition = async () => {
  if (!(await succeeds('micromamba', '--version'))) return 'micromamba, which installs the Pythons, is not on PATH';
  const hasTools = existsSync(join(homedir(), '.cache/reeve-python-tools/.packages'));
  return hasTools ? undefined : '.ci/install-peers could not install the Python tools';
};
