import { describe, expect, test } from '@jest/globals';
import { messageOf } from '@reeve/base';
import { propertyLines, withoutSecrets } from '../../src/config/properties.ts';
import { parseZooCfg } from '../../src/config/zoo-cfg.ts';

/** The results of `java.util.Properties` followed by `trim`. */
const AS_IN_JAVA: readonly (readonly [text: string, pairs: readonly (readonly [key: string, value: string])[]])[] = [
  ['a=1 # no comment', [['a', '1 # no comment']]],
  ['a="1"', [['a', '"1"']]],
  ['  a = 1 \n!b=2\n\t# c=3', [['a', '1']]],
  [
    'a 1\nb:2\nc\t=\t3\nd = = 4',
    [
      ['a', '1'],
      ['b', '2'],
      ['c', '3'],
      ['d', '= 4'],
    ],
  ],
  [
    'a=1\\\n   2\nb=3',
    [
      ['a', '12'],
      ['b', '3'],
    ],
  ],
  [
    'a=1\\\r\n   2\r\nb=3\r\n',
    [
      ['a', '12'],
      ['b', '3'],
    ],
  ],
  [
    'a=1\rb=2',
    [
      ['a', '1'],
      ['b', '2'],
    ],
  ],
  ['a=C:\\\\data\\u0041', [['a', 'C:\\dataA']]],
  ['a=C:\\data', [['a', 'C:data']]],
  ['a\\ b=\\ 1', [['a b', '1']]],
  ['a', [['a', '']]],
];

describe('a properties file', () => {
  test.each(AS_IN_JAVA)('%j is read as Java reads it', (text, pairs) => {
    expect(propertyLines(text).map(({ key, value }) => [key, value])).toEqual(pairs);
  });

  test('has correct line numbers with any line ending', () => {
    expect(propertyLines('a=1\r\n\r\nb=2\\\r\n 3\r\nc=4').map(({ line }) => line)).toEqual([1, 3, 5]);
  });

  test('with a malformed Unicode escape is rejected, as in Java', () => {
    const text = 'dataDir=C:\\users\nclientPort=1';
    expect(() => parseZooCfg(text, 'zoo.cfg')).toThrow(
      /^zoo.cfg, line 1: dataDir=C:users: a backslash starts an escape/,
    );
  });
});

describe('a secret in a zoo.cfg', () => {
  test.each([
    'ssl.keyStore.password=hunter2',
    'ssl.keyStore.password hunter2',
    'zookeeper.ssl.trustStore.password : hunter2',
    'ssl.quorum.keyStore.password=hun\\\n  ter2 hunter2',
    'ssl.quorum.trustStore.password=\\\r\nhunter2',
    'ssl.keyStore.pass\\u0077ord=hunter2',
    'ssl.keystore.pasword=hunter2',
    'ssl.keyStore.password\\=hunter2',
    'dataLogDir=C:\\\\log\\\nssl.keyStore.password=hunter2',
    'SASLAuthenticationProvider.superPassword=a=hunter2',
    'DigestAuthenticationProvider.superDigest=super:hunter2',
    '#ssl.keyStore.password=hunter2',
    '  ! ssl.keyStore.password hunter2',
    '# the old password: hunter2',
  ])('is redacted: %j', (line) => {
    const shown = withoutSecrets(`dataDir=/data\n${line}\ntickTime=7\n`);
    expect(shown).toMatch(/^dataDir=\/data\n.*\*\*\*\ntickTime=7\n$/s);
    expect(shown).not.toMatch(/hun|ter2/);
  });

  test('does not appear in warnings', () => {
    const { warnings } = parseZooCfg('dataDir=/data\nclientPort=1\nssl.keyStore.password\\=hunter2', 'zoo.cfg');
    expect(warnings).toMatchObject([{ key: 'ssl.keyStore.password', line: 3 }]);
    expect(JSON.stringify(warnings)).not.toContain('hunter2');
  });

  test('does not appear in errors', () => {
    const files = { read: () => 'ssl.keyStore.password=hunter2\nssl.trustStore.password=\\uhunter2' };
    try {
      parseZooCfg('dataDir=/data\nssl.keyStore.password=hunter2\\u1\ndynamicConfigFile=members', 'zoo.cfg', files);
    } catch (error) {
      expect(messageOf(error)).toContain(
        'ssl.keyStore.password=***: not allowed in the dynamic configuration file; move it to zoo.cfg',
      );
      expect(`${messageOf(error)} ${JSON.stringify(error)}`).not.toContain('hunter2');
      return;
    }
    throw new TypeError('it was taken');
  });
});
