import { parse } from 'csv-parse/sync';
import { DoNotRetry, handler } from 'reeve/handlers';
import { z } from 'zod';
import type { Mailer } from './mailer.ts';
import { createOnboarding } from './onboarding.ts';
import { User, type Users } from './users.ts';

export interface Services {
  readonly users: Pick<Users, 'upsert' | 'count'>;
  readonly mailer: Pick<Mailer, 'send'>;
}

export type Handlers = ReturnType<typeof createHandlers>;

export function createHandlers({ users, mailer }: Services) {
  const sendEmail = handler({
    name: 'sendEmail',
    payload: z.object({ to: z.email(), subject: z.string(), text: z.string() }),
    defaults: { retries: 5, backoff: '2s', timeout: '30s', retain: { succeeded: '1h' } },
    run: async (email, { logger }) => {
      await mailer.send(email);
      logger.info({ to: email.to }, 'email sent');
    },
  });

  const signUp = handler({
    name: 'signUp',
    payload: User,
    defaults: { retries: 3 },
    run: async (user, { submit }) => {
      await users.upsert(user);
      // A retry of this task gets the same child, and does not submit a second email.
      await submit(sendEmail, { to: user.email, subject: 'Welcome', text: `Hello ${user.name}!` });
    },
  });

  /** Fans out one task per row. After a crash, the import continues with the children that already exist. */
  const importUsers = handler({
    name: 'importUsers',
    payload: z.object({ csv: z.string() }),
    defaults: { retries: 3 },
    run: async ({ csv }, { submit, progress }) => {
      const rows = parseRows(csv).map((row) => User.safeParse(row).data);
      const valid = rows.filter((user) => user !== undefined);
      const children = await Promise.all(valid.map((user) => submit(signUp, user)));
      for (const [index, child] of children.entries()) {
        await child.result();
        progress((index + 1) / children.length);
      }
      return { imported: valid.length, invalidRows: rows.flatMap((user, index) => (user ? [] : [index + 1])) };
    },
  });

  const nightlyReport = handler({
    name: 'nightlyReport',
    payload: z.object({ to: z.email() }),
    run: async ({ to }, { submit }) => {
      await submit(sendEmail, { to, subject: 'Nightly report', text: `Users: ${await users.count()}` });
    },
  });

  return { sendEmail, signUp, importUsers, nightlyReport, onboard: createOnboarding(users, mailer) };
}

function parseRows(csv: string): unknown[] {
  const columns = (header: string[]) => header.map((name) => name.toLowerCase());
  try {
    return parse(csv, { columns, bom: true, trim: true, skip_empty_lines: true, delimiter: [',', ';'] });
  } catch (error) {
    // A retry would read the same file.
    throw new DoNotRetry(`Invalid CSV: ${(error as Error).message}`);
  }
}
