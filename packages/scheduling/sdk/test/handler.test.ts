import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { check, handler, handlersOf, isHandler } from '../src/index.ts';

const resize = handler({
  name: 'resize',
  payload: z.object({ file: z.string(), width: z.coerce.number().default(100) }),
  run: ({ file, width }) => ({ file, width }),
});

describe('handlersOf()', () => {
  test('skips an exported class, and the functions of an instance', () => {
    class Service {
      readonly [key: string]: unknown;
      readonly query = () => 1;
      readonly declared = handler({ run: () => 1 });
    }
    expect([...handlersOf({ Service, default: Service }).keys()]).toEqual([]);
    expect([...handlersOf(new Service()).keys()]).toEqual(['declared']);
  });

  test("uses the handler's name, or else the export name", () => {
    const plain = handler({ run: () => 1 });
    expect([...handlersOf({ resized: resize, plain }).keys()]).toEqual(['resize', 'plain']);
  });

  test('accepts exported functions and ignores other exports', () => {
    const module = { shout: (text: unknown) => String(text).toUpperCase(), limit: 3, tree: {}, nothing: null };
    const found = handlersOf(module);
    expect([...found.keys()]).toEqual(['shout']);
    expect(isHandler(found.get('shout'))).toBe(true);
  });

  test('accepts a default export only if it has a name', () => {
    expect([...handlersOf({ default: handler({ run: () => 1 }) }).keys()]).toEqual([]);
    expect([...handlersOf({ default: resize }).keys()]).toEqual(['resize']);
  });

  test('accepts a named default function if it is the only handler', () => {
    const shout = (text: unknown) => String(text).toUpperCase();
    expect([...handlersOf({ default: shout }).keys()]).toEqual(['shout']);
    expect([...handlersOf({ default: shout, resize }).keys()]).toEqual(['resize']);
    expect([
      ...handlersOf({
        default: (
          () => () =>
            1
        )(),
      }).keys(),
    ]).toEqual([]);
  });

  test('handler() rejects a definition without run', () => {
    for (const parts of [{ name: 'resize' }, () => 1, undefined])
      expect(() => handler(parts as never)).toThrow(expect.objectContaining({ code: 'invalid_argument' }));
  });
});

describe('check()', () => {
  test('returns the parsed value', async () => {
    expect(await check(resize.payload, { file: 'a.png' })).toEqual({ ok: true, value: { file: 'a.png', width: 100 } });
  });

  test('lists all validation errors on one line', async () => {
    const checked = await check(resize.payload, { width: 'wide' });
    expect(checked).toMatchObject({ ok: false });
    expect(checked.ok ? '' : checked.message).toMatch(/^file: .+; width: .+$/);
  });

  test('returns the value unchanged without a schema', async () => {
    expect(await check(undefined, 7)).toEqual({ ok: true, value: 7 });
  });
});
