import pg from 'pg';
import { PostgresError } from './postgres-error.ts';

/**
 * Enforces `channel_binding=require`. On its own, `pg` only prefers channel binding, so a man in the middle could request
 * the password in clear text, or skip the authentication. Only for a pool, which connects with a callback.
 */
export class ChannelBoundClient extends pg.Client {
  #isBound = false;

  constructor(config?: pg.ClientConfig) {
    super(config);
    // These listeners precede those of `pg`, which then writes nothing to the closed socket.
    const { connection } = this;
    const refuse = () => connection.stream.destroy(unboundError());
    connection.on('authenticationCleartextPassword', refuse);
    connection.on('authenticationMD5Password', refuse);
    connection.on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
      if (!mechanisms.includes('SCRAM-SHA-256-PLUS')) refuse();
    });
    connection.on('authenticationSASLFinal', () => {
      this.#isBound = !connection.stream.destroyed;
    });
    // `pg` reports a wrong signature of the server after the listener above.
    connection.on('error', () => {
      this.#isBound = false;
    });
  }

  override connect(done?: (error: never, client: never) => void): never {
    const check = (error: Error | null) => {
      if (!error && !this.#isBound) this.connection.stream.destroy();
      done?.((error ?? (this.#isBound ? null : unboundError())) as never, this as never);
    };
    return super.connect(check) as never;
  }
}

function unboundError(): PostgresError {
  const advice = 'Use scram-sha-256 in pg_hba.conf, or replace channel_binding=require with sslmode=verify-full.';
  return new PostgresError({ code: 'database_unavailable', advice }, 'The PostgreSQL server offers no channel binding');
}
