import { connect } from 'reeve';
import { adminRoutes } from './admin.ts';
import { createApi } from './api.ts';
import { handlers } from './services.ts';

const reeve = await connect();

// Idempotent, so every instance can call it on every start.
await reeve.schedules.put('nightly-report', {
  cron: '0 2 * * *',
  timeZone: 'UTC',
  task: { handler: handlers.nightlyReport, payload: { to: process.env.REPORT_TO ?? 'ops@example.com' } },
});

// The limit applies to all workers together. A burst of 1 spaces the emails evenly.
await reeve.rates.set({ handler: 'sendEmail' }, process.env.MAIL_RATE ?? '10/s', { burst: 1 });

const api = createApi(reeve, handlers);
const token = process.env.ADMIN_TOKEN;
if (token) await api.register(adminRoutes, { prefix: '/admin', reeve, token });
const address = await api.listen({ port: Number(process.env.PORT ?? 3000) });

// Graceful shutdown: finish the requests in flight, then disconnect.
api.server.once('close', () => void reeve.close());
for (const signal of ['SIGTERM', 'SIGINT']) process.once(signal, () => void api.close());

console.log(`Listening on ${address}`);
