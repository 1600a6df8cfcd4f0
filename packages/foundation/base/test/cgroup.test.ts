import { expect, test } from '@jest/globals';
import { findCgroupLimitBytes } from '../src/system/cgroup.ts';

const NONE = Number.POSITIVE_INFINITY;
const UNLIMITED = '9223372036854771712';

type Files = Readonly<Record<string, string | number>>;

/** `files` are relative to /sys/fs/cgroup. */
function findLimit(groups: string, mounts: string, files: Files): number {
  const all: Files = { '/proc/self/cgroup': groups, '/proc/self/mountinfo': mounts, ...files };
  return findCgroupLimitBytes((path) => {
    const content = all[path.replace('/sys/fs/cgroup/', '')];
    return content === undefined ? '' : `${content}\n`;
  });
}

const unified = (root = '/', point = '/sys/fs/cgroup') =>
  `35 24 0:30 ${root} ${point} rw shared:9 - cgroup2 cgroup2 rw`;
const legacy = (root = '/') => `40 36 0:36 ${root} /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory`;
const stat = (bytes: string | number) => `cache 1\nhierarchical_memory_limit ${bytes}\nhierarchical_memsw_limit 7`;

test.each<[string, string, string, Files, number]>([
  ['its own limit', '0::/a/b', unified(), { 'a/b/memory.max': 500, 'a/memory.max': 900 }, 500],
  ['the limit of a slice', '0::/a/b/c', unified(), { 'a/b/c/memory.max': 'max', 'a/memory.max': 900 }, 900],
  ['a lower limit of a parent', '0::/a/b', unified(), { 'a/b/memory.max': 900, 'a/memory.max': 500 }, 500],
  ['a parent that does not delegate the controller', '0::/a/b', unified(), { 'a/memory.max': 500 }, 500],
  ['memory.high', '0::/a/b', unified(), { 'a/b/memory.max': 900, 'a/memory.high': 700, 'a/memory.low': 1 }, 700],
  ['"max"', '0::/a', unified(), { 'a/memory.max': 'max', 'a/memory.high': 'max', 'b/memory.max': 1 }, NONE],
  ['the root of a namespace', '0::/', unified(), { 'memory.max': 500 }, 500],
  ['a group within a namespace', '0::/init.scope', unified(), { 'memory.max': 500 }, 500],
  ['a group outside its namespace', '0::/../other', unified(), { 'memory.max': 500 }, NONE],
  ['a mounted subtree', '0::/pod/app', unified('/pod'), { 'memory.max': 500, 'pod/memory.max': 1 }, 500],
  ["a mount of another group's subtree", '0::/pod2/app', unified('/pod'), { 'memory.max': 500 }, NONE],
  ['escaped paths', '0::/a\\x2db/c:d', unified('/a\\134x2db', '/c\\040g'), { '/c g/c:d/memory.max': 500 }, 500],
  ['an unreadable mountinfo', '0::/a', '', { 'a/memory.max': 500 }, 500],
  ['a system without cgroups', '', '', {}, NONE],
])('findCgroupLimitBytes() in version 2: %s', (_, groups, mounts, files, expected) => {
  expect(findLimit(groups, mounts, files)).toBe(expected);
});

test.each<[string, string, string, Files, number]>([
  [
    'a soft limit below the hard one',
    '4:memory:/a',
    legacy(),
    { 'memory/a/memory.limit_in_bytes': 900, 'memory/a/memory.soft_limit_in_bytes': 100 },
    900,
  ],
  [
    'only a soft limit',
    '4:memory:/a',
    legacy(),
    {
      'memory/a/memory.limit_in_bytes': UNLIMITED,
      'memory/a/memory.soft_limit_in_bytes': 100,
      'memory/a/memory.stat': stat(UNLIMITED),
    },
    NONE,
  ],
  [
    'the limit of a pod that the container cannot see',
    '4:memory:/pod/app',
    legacy('/pod/app'),
    { 'memory/memory.limit_in_bytes': UNLIMITED, 'memory/memory.stat': stat(500) },
    500,
  ],
  ['a namespace', '4:memory:/', legacy(), { 'memory/memory.limit_in_bytes': 500 }, 500],
  ["the host's path for a mounted group", '4:memory:/docker/1', legacy(), { 'memory/memory.limit_in_bytes': 500 }, 500],
  [
    'a parent without use_hierarchy',
    '4:memory:/a/b',
    legacy(),
    {
      'memory/a/memory.limit_in_bytes': 100,
      'memory/a/b/memory.limit_in_bytes': 900,
      'memory/a/b/memory.stat': stat(900),
    },
    900,
  ],
  [
    'controllers that share a mount',
    '2:cpu,memory:/a',
    '40 36 0:36 / /cg rw - cgroup none rw,cpu,memory',
    { '/cg/a/memory.limit_in_bytes': 500 },
    500,
  ],
  [
    'a hybrid system',
    '5:cpu:/b\n4:memory:/a\n0::/b',
    `${unified('/', '/sys/fs/cgroup/unified')}\n${legacy()}`,
    { 'memory/a/memory.limit_in_bytes': 500, 'memory/b/memory.limit_in_bytes': 1 },
    500,
  ],
  [
    'a hybrid system whose memory controller is in version 2',
    '1:name=systemd:/b\n0::/a',
    unified('/', '/sys/fs/cgroup/unified'),
    { 'unified/a/memory.max': 500 },
    500,
  ],
])('findCgroupLimitBytes() in version 1: %s', (_, groups, mounts, files, expected) => {
  expect(findLimit(groups, mounts, files)).toBe(expected);
});
