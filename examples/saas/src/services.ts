import { join } from 'node:path';
import { createHandlers } from './handlers.ts';
import { createHttpMailer, createMailer } from './mailer.ts';
import { Users } from './users.ts';

const dataDirectory = process.env.DATA_DIR ?? 'data';

// Creating these opens nothing, so the API can import the handlers to submit them with checked payloads.
export const users = new Users(join(dataDirectory, 'users'));
export const mailer = process.env.MAIL_API_URL
  ? createHttpMailer(process.env.MAIL_API_URL)
  : createMailer(process.env.SMTP_URL, join(dataDirectory, 'outbox.jsonl'));
export const handlers = createHandlers({ users, mailer });
