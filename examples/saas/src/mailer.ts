import { appendFile } from 'node:fs/promises';
import { createTransport } from 'nodemailer';
import { RetryAfter } from 'reeve/handlers';

export interface Mailer {
  /** `id` becomes the Message-ID, by which many mail servers drop a repeated email. */
  send(email: { to: string; subject: string; text: string; id?: string }): Promise<void>;
  close(): void;
}

/** Sends through `smtpUrl`, such as `smtp://localhost:1025`. Without one, appends each email to the file `outbox`. */
export function createMailer(smtpUrl: string | undefined, outbox: string): Mailer {
  if (!smtpUrl) return { send: (email) => appendFile(outbox, `${JSON.stringify(email)}\n`), close: () => {} };
  const transport = createTransport(smtpUrl, { from: 'hello@example.com' });
  return {
    send: async ({ id, ...email }) => {
      await transport.sendMail({ ...email, ...(id && { messageId: `<${id}@example.com>` }) });
    },
    close: () => transport.close(),
  };
}

/** Posts each email as JSON to a provider's HTTP API. */
export function createHttpMailer(url: string): Mailer {
  return {
    send: async (email) => {
      const headers = { 'content-type': 'application/json' };
      const signal = AbortSignal.timeout(20_000);
      const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(email), signal });
      await response.body?.cancel();
      // The task runs again when the provider allows it, and uses none of its retries.
      if (response.status === 429) throw new RetryAfter(response.headers.get('retry-after'));
      if (!response.ok) throw new Error(`The mail provider responded with status ${response.status}`);
    },
    close: () => {},
  };
}
