// The handlers of the stored tasks. PHASE is "old" while the data is written, and "new" when it is opened again.
import { appendFileSync } from 'node:fs';

const { durableHandler, handler } = await import(process.env.REEVE_ENTRY);
const { PHASE: phase, LEDGER: ledger } = process.env;

/** Notes the work in the ledger. Work whose name ends in "!" fails in the old phase. */
export function work(name) {
  appendFileSync(ledger, `${name}\n`);
  if (phase === 'old' && name.endsWith('!')) throw new Error('not yet');
  return `${name} ${phase}`;
}

export const pay = handler({ sensitive: ['card'], run: ({ name, card }) => [work(name), card] });

export const order = durableHandler({
  run: async (name, { step, submit, waitForSignal }) => {
    const charged = await step('charge', () => work(`${name}/charge`), { undo: () => work(`${name}/refund`) });
    const options = { childKey: 'reserve', undo: () => work(`${name}/release`) };
    const reserved = await (await submit('work', `${name}/reserve`, options)).result();
    await waitForSignal('go');
    return [charged, reserved, await step('ship', () => work(`${name}/ship`))];
  },
});

export const family = durableHandler({
  run: async (name, { submit }) => {
    const run = async (child) => (await submit('work', `${name}/${child}`, { childKey: child })).result();
    return [await run('first'), await run('second!')];
  },
});
