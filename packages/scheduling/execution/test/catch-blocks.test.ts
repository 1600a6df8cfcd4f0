import { expect, test } from '@jest/globals';
import { findCatchBlocks } from '../src/durable/catch-blocks.ts';

const listBodies = (text: string) => findCatchBlocks(text)?.blocks.map(({ start, end }) => text.slice(start, end - 1));

test.each<[string, string[] | undefined]>([
  ['try{a()}catch({ code }){b({})}finally{c()}d()', ['b({})', 'c()']],
  ['try { a() } catch { b() }', [' b() ']],
  ['a().then(b,\n).then(c, d).catch(() => e()).finally(f)', [' d', '() => e()', 'f']],
  ['"catch {"; \'}\'; // finally {\n /* ) */ a.catch(b)', ['b']],
  ['`) $\u007ba.catch(b) + `}`} catch {`', ['b']],
  ['a(/[/(]\\//, b / c, (d) / e).catch(f)', ['f']],
  ['try { a() } catch { b(', undefined],
  ['a)', undefined],
])('finds the blocks of %j', (text, bodies) => {
  expect(listBodies(text)).toEqual(bodies);
});

test('finds the definitions of the callbacks that are passed by name', () => {
  const text = 'function a({ x }) { b(); } const c = () => d(); const e = 1; f().catch(a).finally(c)';
  const found = findCatchBlocks(text)?.namedCallbacks.map(({ start, end }) => text.slice(start, end));
  expect(found).toEqual(['({ x }) { b(); }', ' = () => d();']);
});
