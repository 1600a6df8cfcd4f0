import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { create } from 'tar';
import { readFleets } from '../../src/fleets/fleet-file.ts';
import { packRelease } from '../../src/fleets/pack.ts';

const digest = 'ab'.repeat(32);
const read = (lines: string) => readFleets(`fleet: f\n${lines}`, 'f.yaml');

test.each<[string, string, object]>([
  [
    'a single handler as a string',
    'handlers: a.js\nrelease: .\ncheck: b',
    { handlers: ['a.js'], check: 'b', slots: 4, queues: ['default'] },
  ],
  [
    'memory sizes and durations with units',
    'commands: true\nmemoryMb: 2G\nstop: {drainMs: 1h}',
    { memoryMb: 2_048, drainMs: 3_600_000 },
  ],
  [
    'environment values that look like numbers or booleans',
    'commands: true\nenv: {PORT: 8080, ON: yes}',
    { env: { PORT: '8080', ON: 'yes' } },
  ],
  [
    'a failure percentage',
    'commands: true\nroll: {failuresMax: 50 %}',
    { roll: expect.objectContaining({ failuresMax: 0.5 }) },
  ],
  [
    'the settings for durable tasks',
    'handlers: a.js\npinned: {workers: 2}\nroll: {checkRelease: true, failuresMax: 50%, watchMs: 1d}',
    { pinned: { workers: 2, releasesMax: 5 }, roll: { checkRelease: true, watchMs: 86_400_000 } },
  ],
  ['an upper-case release digest', `handlers: a.js\nrelease: sha256:${digest.toUpperCase()}`, { release: digest }],
  [
    'a scale',
    'commands: true\nscale: {min: 0, max: 5}',
    { count: 0, scale: { min: 0, max: 5, clearWithinMs: 60_000 } },
  ],
])('readFleets() accepts %s', (_, lines, spec) => {
  expect(read(lines)).toMatchObject([{ name: 'f', spec }]);
});

test.each([
  ['hanlders: a.js', /unknown field "hanlders"; did you mean "handlers"/],
  ['handlers: []', /has nothing to run/],
  ['commands: true\ncheck: ready', /sets "check" without "handlers"/],
  ['handlers: ../a.js\nrelease: .', /\.\.\/a\.js, which is outside the release/],
  ['handlers: a.js\nrelease: sha256:abc', /invalid release digest .* expected 64 hexadecimal digits/],
  ['handlers: a.js\nrelease: https://example.org/a.tgz', /no "sha256" to verify it/],
  ['commands: true\nqueues: [a b]', /"queues.0": expected a queue name of letters, digits/],
  ['commands: true\ncount: 1\nperHost: 1', /both "count" and "perHost"/],
  ['commands: true\nscale: {min: 3, max: 2}', /"scale.min" higher than "scale.max"/],
  ['commands: true\nroll: {failuresMax: 150%}', /such as 50%/],
  ['commands: true\nroll: {watchMs: 1h}', /without "roll.failuresMax"/],
  ['commands: true\nroll: {checkRelease: true}', /without "handlers"/],
  ['commands: true\nroll: {healthyMs: 10m}', /"roll.healthyMs" lower than/],
  ['commands: true\nlabels: {zone: "a "}', /with a blank/],
  ['commands: true\nsecrets: {KEY: {file: key}}', /expected an absolute path/],
  ['commands: true\n---\nfleet: f\ncommands: true', /defines fleet f twice/],
])('readFleets() rejects %j', (lines, reason) => {
  expect(() => read(lines)).toThrow(reason);
});

test('packRelease() rejects a directory or archive that lacks a handler file', async () => {
  const folder = temporaryDirectory();
  mkdirSync(join(folder, 'dist'));
  writeFileSync(join(folder, 'dist', 'handlers.js'), '');
  const archive = join(temporaryDirectory(), 'release.tar.gz');
  await create({ file: archive, cwd: folder, gzip: true }, ['dist']);
  for (const place of [folder, archive]) {
    await expect(packRelease(place, ['handlers.js'])).rejects.toMatchObject({
      message: `Release ${place} does not contain handlers.js`,
      facts: { advice: 'Did you mean dist/handlers.js?' },
    });
    (await packRelease(place, ['./dist/handlers.js'])).remove();
  }
  await expect(packRelease(join(folder, 'dist', 'handlers.js'))).rejects.toThrow(
    /is neither a directory nor a \.tar\.gz/,
  );
});

test('packRelease() gives the same digest regardless of write order and time', async () => {
  const digests = [];
  for (const [first, second] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const folder = temporaryDirectory();
    for (const name of [first, second]) writeFileSync(join(folder, name), name);
    const release = await packRelease(folder);
    digests.push(release.digest);
    release.remove();
  }
  expect(digests[0]).toBe(digests[1]);
});
