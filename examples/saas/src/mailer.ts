import { appendFile } from 'node:fs/promises';
import { createTransport } from 'nodemailer';

export interface Mailer {
  send(email: { to: string; subject: string; text: string }): Promise<void>;
  close(): void;
}

/** Sends through `smtpUrl`, such as `smtp://localhost:1025`. Without one, appends each email to the file `outbox`. */
export function createMailer(smtpUrl: string | undefined, outbox: string): Mailer {
  if (!smtpUrl) return { send: (email) => appendFile(outbox, `${JSON.stringify(email)}\n`), close: () => {} };
  const transport = createTransport(smtpUrl, { from: 'hello@example.com' });
  return {
    send: async (email) => {
      await transport.sendMail(email);
    },
    close: () => transport.close(),
  };
}
