import { durableHandler } from 'reeve/handlers';
import type { Mailer } from './mailer.ts';
import { User, type Users } from './users.ts';

/** A flow of up to three weeks as one function. It survives deployments, and occupies no worker while it waits. */
export function createOnboarding(users: Pick<Users, 'upsert'>, mailer: Pick<Mailer, 'send'>) {
  return durableHandler({
    name: 'onboard',
    payload: User,
    // Each step gets these retries.
    defaults: { retries: 5, backoff: '10s' },
    run: async (user, { step, sleep, waitForSignal, taskId }) => {
      // A crash can repeat a step, so each email carries the step's idempotency key.
      const mail = (name: string, subject: string, text: string) =>
        step(name, ({ idempotencyKey }) => mailer.send({ to: user.email, subject, text, id: idempotencyKey }));
      const howToConfirm = `Confirm your address: POST /trials/${taskId}/confirm`;

      await mail('ask', 'Confirm your address', howToConfirm);
      if (!(await waitForSignal('confirm', { timeout: '2d' }))) {
        await mail('remind', 'Please confirm your address', howToConfirm);
        if (!(await waitForSignal('confirm-late', { signals: ['confirm'], timeout: '5d' }))) return 'unconfirmed';
      }

      await step('create-user', () => users.upsert(user));
      await mail('welcome', 'Your trial has started', `Hello ${user.name}!`);
      await sleep('trial', '14d');
      await mail('trial-ended', 'Your trial has ended', 'Choose a plan to continue.');
      return 'completed';
    },
  });
}
