import { appendFile } from 'node:fs/promises';
import { createTransport } from 'nodemailer';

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
