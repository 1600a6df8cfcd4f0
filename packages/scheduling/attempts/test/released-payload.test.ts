import { deflateRawSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import type { Schema } from '@reeve/sdk-core/handlers';
import { restoreDurablePayload, restorePlainPayload } from '../src/values/released-payload.ts';

class Money {
  quote = 'today';
}

const input = { sku: 'A1', at: '1970-01-01T00:00:00.005Z' };
const output = { sku: 'A1', at: new Date(5), id: 'new', money: new Money(), added: true };
const schema: Schema = { '~standard': { version: 1, vendor: 'test', validate: () => ({ value: output }) } };
const json =
  '["object",[["sku",0],["at",["date",5]],["id",["json","first"]],["money",["instance",[["quote",["json","then"]]],"Money"]]]]';
const first = { sku: 'A1', at: new Date(5), id: 'first', money: Object.assign(new Money(), { quote: 'then' }) };

test('a durable task of release 1.3 keeps the output that its schema had', async () => {
  for (const recorded of [{ json }, { deflated: deflateRawSync(json).toString('base64') }])
    expect(await restoreDurablePayload(recorded, { schema, input })).toStrictEqual(first);
});

test('a plain task of release 1.3 keeps that output too, with the fields that a deployment has added', async () => {
  expect(await restorePlainPayload({ json }, { schema, input })).toStrictEqual({ ...first, added: true });
});
