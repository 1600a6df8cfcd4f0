import { describe, expect, test } from '@jest/globals';
import { jsonProblem, programName, withoutPasswords } from '@reeve/base';

describe('redaction', () => {
  test.each([
    ['cannot reach postgres://app:s3cret@db:5432/x', 'cannot reach postgres://app:***@db:5432/x'],
    ['redis://:s3cret@cache and amqp://u:p@q', 'redis://:***@cache and amqp://u:***@q'],
    ['{"reason":"GET http://u:s3@cret@h/a?b"}', '{"reason":"GET http://u:***@h/a?b"}'],
    ['http://user@host:80/path@x', 'http://user@host:80/path@x'],
    ['file:///app/node_modules/@reeve/base/main.js:12:5', 'file:///app/node_modules/@reeve/base/main.js:12:5'],
    ['http://host:80/a b@c', 'http://host:80/a b@c'],
  ])('withoutPasswords(%j) is %j', (text, logged) => {
    expect(withoutPasswords(text)).toBe(logged);
  });

  test.each([
    ['/usr/bin/curl', '/usr/bin/curl'],
    ['curl -u user:s3cret host', 'curl…'],
    ['PGPASSWORD=s3cret', 'PGPASSWORD…'],
    ['', ''],
  ])('programName(%j) is %j', (word, name) => {
    expect(programName(word)).toBe(name);
  });

  test.each(['s3cret', '{"a": s3cret}', '{"password": s3cret, "and": "much more than is quoted"}', '["s3cret", "'])(
    'of %j, which is not JSON, is only the reason',
    (text) => {
      const problem = () => {
        try {
          return JSON.parse(text) as unknown;
        } catch (error) {
          return jsonProblem(error);
        }
      };
      expect(problem()).toMatch(/^Un/);
      expect(problem()).not.toContain('s3cret');
    },
  );
});
