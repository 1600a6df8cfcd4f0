import { APPLICATION_VALUES, STORED_FORMS, type ValueCodec } from '@reeve/base/values';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { getSession } from '../connection/session-access.ts';

const ofApplications = new WeakSet<ReconnectingClient>();

/** Makes a connection take and return the values of application code. Reeve's internal connections carry stored forms. */
export function enableCodec(connection: ReconnectingClient): void {
  ofApplications.add(connection);
}

/** For the CLI and the console, which pass values on without reading them. */
export function withStoredForms<Reeve extends object>(reeve: Reeve): Reeve {
  ofApplications.delete(getSession(reeve).connection);
  return reeve;
}

export function getCodec(connection: ReconnectingClient): ValueCodec {
  return ofApplications.has(connection) ? APPLICATION_VALUES : STORED_FORMS;
}
