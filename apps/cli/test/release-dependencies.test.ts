import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { create } from 'tar';
import { packRelease } from '../src/fleets/pack.ts';
import { findUnmetRequirement, parseRequirements } from '../src/fleets/release-dependencies.ts';

const host = { node: '22.11.0', platform: 'linux-x64' };

test.each<[object, RegExp | undefined]>([
  [{}, undefined],
  [{ engines: { node: '>=20 <23' } }, undefined],
  [{ engines: { node: '^20.19 || >=22.12' } }, /^has Node 22\.11\.0, not \^20\.19 \|\| >=22\.12$/],
  [{ engines: { node: 'the newest' } }, undefined],
  [{ engines: ['node >= 99'], os: 7 }, undefined],
  [{ os: ['darwin', 'linux'], cpu: 'x64' }, undefined],
  [{ os: ['darwin'] }, /^runs linux, not darwin$/],
  [{ os: ['!linux'] }, /^runs linux, not !linux$/],
  [{ os: ['!win32'], cpu: ['any'] }, undefined],
  [{ cpu: ['arm64'] }, /^has CPU x64, not arm64$/],
])('on Node.js 22.11 and Linux, a release with %j lacks %p', (manifest, lack) => {
  const needs = parseRequirements(JSON.stringify(manifest));
  const found = needs && findUnmetRequirement(needs, host);
  if (lack === undefined) expect(found).toBeUndefined();
  else expect(found).toMatch(lack);
});

test('packRelease() reads the requirements from a directory and from an archive', async () => {
  const folder = temporaryDirectory();
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ engines: { node: '>=22' } }));
  const archive = join(temporaryDirectory(), 'release.tar.gz');
  await create({ file: archive, cwd: folder, gzip: true }, ['.']);
  for (const place of [folder, archive]) {
    const release = await packRelease(place);
    expect(release.needs).toMatchObject({ node: '>=22' });
    release.remove();
  }
});
