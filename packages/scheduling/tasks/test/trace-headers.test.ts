import { expect, test } from '@jest/globals';
import { parseTraceHeaders } from '../src/records/trace-headers.ts';

const [TRACE, SPAN] = ['0af7651916cd43dd8448eb211c80319c', 'b7ad6b7169203331'];
const PARENT = `00-${TRACE}-${SPAN}-01`;

test.each([PARENT, `01-${TRACE}-${SPAN}-01`, `cc-${TRACE}-${SPAN}-01-later-fields`])(
  'parseTraceHeaders() reads %s as version 00',
  (traceparent) => expect(parseTraceHeaders(traceparent, undefined)).toEqual({ traceparent: PARENT }),
);

test.each([
  `${PARENT}-more`,
  PARENT.toUpperCase(),
  `ff-${TRACE}-${SPAN}-01`,
  `cc-${TRACE}-${SPAN}-01.more`,
  `00-${'0'.repeat(32)}-${SPAN}-01`,
  `00-${TRACE}-${'0'.repeat(16)}-01`,
  undefined,
])('parseTraceHeaders() ignores %s, and its state', (traceparent) => {
  expect(parseTraceHeaders(traceparent, 'a=1')).toBeUndefined();
});

const FULL = `a=${'x'.repeat(253)},b=${'x'.repeat(254)}`;

test.each([
  ['512 characters', FULL, FULL],
  ['one character more', `${FULL}x`, FULL.split(',')[0]],
  ['an entry after 512 characters', `${FULL},c=3`, FULL],
  ['one oversized entry', `a=${'x'.repeat(600)}`, undefined],
  ['blanks and invalid entries', 'a=1 , ,b,c=\0,d=4', 'a=1,d=4'],
  ['nothing', '', undefined],
])('parseTraceHeaders() keeps whole entries of a state with %s', (_, given, tracestate) => {
  expect(parseTraceHeaders(PARENT, given)).toEqual({ traceparent: PARENT, tracestate });
});
