import { createHandlers } from './handlers.ts';
import { createMailer } from './mailer.ts';
import { Users } from './users.ts';

// Creating these opens nothing, so the API can import the handlers to submit them with checked payloads.
export const users = new Users(process.env.DATA_DIR ?? 'data');
export const mailer = createMailer(process.env.SMTP_URL);
export const handlers = createHandlers({ users, mailer });
