import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { PathMap } from '../src/path-map.ts';

test('PathMap behaves like a Map, also for paths that share a slot', async () => {
  const paths = ['', '/', '/a', '/a/x', '/b/x', '/c/x', '/\u65e5'];
  const step = fc.tuple(fc.constantFrom('set', 'set', 'delete', 'delete', 'clear'), fc.constantFrom(...paths));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const [map, model] = [new PathMap<number>(), new Map<string, number>()];
      for (const [value, [action, path]] of steps.entries()) {
        for (const one of [map, model]) one[action](path, value);
        expect(paths.map((other) => map.get(other))).toEqual(paths.map((other) => model.get(other)));
      }
      expect([...map]).toEqual([...model]);
    }),
  );
});
