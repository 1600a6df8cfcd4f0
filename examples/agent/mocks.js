import { setTimeout as sleep } from 'node:timers/promises';

const TOOL_RESULT_BYTES = 1_000_000;
const TOKEN_MS = Number(process.env.TOKEN_MS ?? 120);

/** Stands in for a tool with a large result. */
export function searchOrders() {
  return 'order 4711: shipped\n'.repeat(TOOL_RESULT_BYTES / 20);
}

export function composeAnswer(question, orders) {
  const count = orders.split('\n').length - 1;
  return (
    `You asked: "${question}" I have read ${count} order records, and all of them have been shipped. ` +
    'Reload this page or kill the worker while I am writing, and you will still see each word of this answer exactly once.'
  );
}

/** Stands in for a language model. */
export async function* streamAnswer(question, orders, signal) {
  for (const token of composeAnswer(question, orders).match(/\S+\s*/g)) {
    yield token;
    await sleep(TOKEN_MS, undefined, { signal });
  }
}
