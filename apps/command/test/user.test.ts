import { expect, test } from '@jest/globals';
import { findUser } from '../src/input/user.ts';

const LINES = 'root:x:0:0:root:/root:/bin/bash\nada:x:1001:1002:Ada,,,:/home/ada:/bin/sh\n';

test('findUser() matches by name and by uid', () => {
  const ada = { name: 'ada', uid: 1001, gid: 1002, home: '/home/ada' };
  expect(['ada', '1001', 'Ada', '1002', ''].map((text) => findUser(LINES, text))).toEqual([ada, ada, ...Array(3)]);
});
