import { resolve } from 'node:path';
import type { Context } from '@reeve/command/context';
import { count } from '@reeve/command/output/format';
import { withOutputOptions } from '@reeve/command/settings';
import type { CliCommand } from '../action.ts';

const INSTALL = 'Run "reeve cluster apply", or copy each host\'s directory to its /etc/reeve.';

const STEPS = [
  {
    name: 'certificates',
    run: 'rotateCertificates',
    summary: 'Issue a new key and certificate to every host',
    next: `${INSTALL} No restart is needed.`,
  },
  {
    name: 'authority',
    run: 'rotateAuthority',
    summary: 'Create a new certificate authority, and trust it alongside the old one',
    next: `${INSTALL} Copy ca.pem to every application and to Prometheus. Then run "reeve rotate certificates".`,
  },
  {
    name: 'passwords',
    run: 'rotatePasswords',
    summary: 'Create new passwords, and accept them alongside the old ones',
    next: `${INSTALL} Then restart all other processes and your applications with the new passwords, give Prometheus the new metrics.token, and run "reeve rotate finish".`,
  },
  {
    name: 'finish',
    run: 'finishRotation',
    summary: 'Remove the old passwords and the old certificate authority',
    next: `${INSTALL} Copy ca.pem to every application and to Prometheus. Separate units need no restart.`,
  },
] as const;

/** `reeve rotate`: replaces the secrets in a directory from `reeve init`. */
export function addRotate(program: CliCommand): void {
  const rotate = program
    .command('rotate')
    .summary('Rotate the certificates and passwords of a cluster')
    .description('Rotate the secrets in a directory from "reeve init". Makes no network connections.');
  for (const step of STEPS) {
    rotate
      .command(step.name)
      .summary(step.summary)
      .description(`${step.summary}.`)
      .argument('<directory>', 'Directory that "reeve init" wrote')
      .globals(withOutputOptions)
      .examples(`reeve rotate ${step.name} cluster`)
      .run((context, directory: string) => runStep(context, directory, step));
  }
}

async function runStep({ output }: Context, name: string, { run, next }: (typeof STEPS)[number]): Promise<void> {
  const [{ readClusterDirectory, writeClusterDirectory }, steps] = await Promise.all([
    import('@reeve/hosts/cluster-directory'),
    import('@reeve/hosts/rotate-secrets').then(
      ({ rotateCertificates, rotateAuthority, rotatePasswords, finishRotation }) => ({
        rotateCertificates,
        rotateAuthority,
        rotatePasswords,
        finishRotation,
      }),
    ),
  ]);
  const directory = resolve(name);
  const before = await readClusterDirectory(directory);
  const files = await writeClusterDirectory(directory, await steps[run](before), before);
  await output.show({ directory, files }, () =>
    files.length === 0 ? `Nothing to change in ${name}.` : `Changed ${count(files.length, 'file')} in ${name}. ${next}`,
  );
}
