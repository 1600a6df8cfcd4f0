import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { openTemplate } from '../../src/processes/config-template.ts';

const document = { web: { port: 80, off: false, none: null, 'a key': 'x', hosts: ['a', 'b'], of: { b: 'y', a: '&' } } };

function open(template: string | Buffer) {
  const file = join(temporaryDirectory(), 'page.hbs');
  writeFileSync(file, template);
  return openTemplate(file);
}

describe('openTemplate()', () => {
  test.each([
    ['port {{web.port}}; {{web.off}} {{web.none}}.', 'port 80; false .'],
    ['{{web.[a key]}} {{#with web}}{{"a key"}}{{/with}}', 'x x'],
    ['{{#each web.hosts}}{{@index}}{{this}}{{../web.port}} {{/each}}', '0a80 1b80 '],
    ['{{#each web.hosts as |host|}}{{host}}{{/each}}', 'ab'],
    ['{{#each web.of}}{{@key}}={{{this}}} {{/each}}', 'b=y a=& '],
    ['{{lookup web.hosts 1}}', 'b'],
    ['{{#if web.tls}}a{{else}}b{{/if}}', 'b'],
    ['{{#if web.tls.cert}}a{{else}}b{{/if}}', 'b'],
    ['{{^web.tls}}none{{/web.tls}}', 'none'],
    ['{{#web.tls}}some{{web.tls.cert}}{{/web.tls}}', ''],
    ['{{#each web.tls}}some{{else}}none{{/each}}', 'none'],
    ['{{#unless web.tls}}none{{/unless}}', 'none'],
  ])('renders %s as "%s"', async (template, text) => expect((await open(template))(document)).toBe(text));

  test('accepts a byte order mark and CRLF line endings', async () => {
    expect((await open('\uFEFF{{web.port}}\r\n'))(document)).toBe('80\r\n');
  });

  test.each(['port\n{{web.missing}}', '\n{{web.tls.missing}}', '\n{{missing}}', '\n{{#with web}}{{missing}}{{/with}}'])(
    'fails to render %j, which prints a missing key',
    async (template) => {
      const fill = await open(template);
      expect(() => fill(document)).toThrow(/missing \(line 2 of .*page.hbs\)/);
    },
  );

  test.each(['{{#if web.a}} never closed', '{{#a}}{{/b}}', '{{', '{{> a b c}}'])(
    'rejects the invalid template %s',
    async (text) => {
      await expect(open(text)).rejects.toMatchObject({ code: 'usage', message: expect.stringContaining('page.hbs') });
    },
  );
});
