import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const directory = join(repository, 'deploy/systemd');
const units = readdirSync(directory).filter((name) => name.endsWith('.service'));

/** The install location used in docs/operations/deployment.md. */
const COMMAND = '/opt/reeve/current/node_modules/.bin/reeve';

const hasSystemd = spawnSync('systemd-analyze', ['--version']).status === 0;
if (!hasSystemd) process.stderr.write('SKIPPED: systemd is not installed, and does not check the service files\n');

describe('the systemd units', () => {
  test('cover reeve serve and the separate processes, and ship in the package', () => {
    expect(units).toEqual([
      'reeve-agent.service',
      'reeve-coordinator.service',
      'reeve-history.service',
      'reeve-master.service',
      'reeve.service',
    ]);
    const { files } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as { files: string[] };
    expect(files).toContain('deploy');
  });

  test.each(['reeve.service', 'reeve-agent.service'])('%s has no setting that blocks the devices of tasks', (name) => {
    const unit = readFileSync(join(directory, name), 'utf8');
    expect(unit).not.toMatch(/^(ProtectClock|PrivateDevices|DeviceAllow|DevicePolicy)=/m);
  });

  (hasSystemd ? test : test.skip).each(units)('systemd has nothing to say against %s', (name) => {
    const file = join(temporaryDirectory(), name);
    const unit = readFileSync(join(directory, name), 'utf8');
    expect(unit).toContain(`ExecStart=${COMMAND} `);
    writeFileSync(file, unit.replace(COMMAND, join(repository, 'bin/reeve.js')));
    // systemd-analyze reports some mistakes only as warnings.
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' });
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  });

  (hasSystemd ? test : test.skip)('systemd makes the users that they name', () => {
    const root = temporaryDirectory();
    mkdirSync(join(root, 'etc'));
    spawnSync('systemd-sysusers', [`--root=${root}`, join(directory, 'users.conf')]);
    const made = readFileSync(join(root, 'etc/passwd'), 'utf8').match(/^[^:]+/gm);
    const named = units.flatMap((name) => /^User=(.+)$/m.exec(readFileSync(join(directory, name), 'utf8'))?.[1] ?? []);
    expect(made?.toSorted()).toEqual([...new Set(named)].toSorted());
  });
});
