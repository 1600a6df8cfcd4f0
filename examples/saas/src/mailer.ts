import { createTransport } from 'nodemailer';

export interface Mailer {
  send(email: { to: string; subject: string; text: string }): Promise<void>;
  close(): void;
}

/** Sends through `smtpUrl`, such as `smtp://localhost:1025`. Without one, prints each email. */
export function createMailer(smtpUrl: string | undefined): Mailer {
  if (!smtpUrl) return { send: async (email) => console.log(email), close: () => {} };
  const transport = createTransport(smtpUrl, { from: 'hello@example.com' });
  return {
    send: async (email) => {
      await transport.sendMail(email);
    },
    close: () => transport.close(),
  };
}
