import { defineWorker, type Middleware } from 'reeve/handlers';
import { handlers, mailer, users } from './services.ts';

const logDuration: Middleware = async ({ logger }, next) => {
  const start = performance.now();
  try {
    return await next();
  } finally {
    logger.info({ ms: Math.round(performance.now() - start) }, 'attempt finished');
  }
};

export default defineWorker({
  handlers,
  middleware: [logDuration],
  onStart: () => users.open(),
  onStop: () => mailer.close(),
  // The place for an error tracker such as Sentry.
  onError: (error, { handler, taskId, willRetry }) => {
    if (!willRetry) console.error(`${handler} task ${taskId} failed for good:`, error);
  },
});
