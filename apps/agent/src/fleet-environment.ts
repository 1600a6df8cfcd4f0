import { readFileSync } from 'node:fs';
import type { FleetSpec } from '@reeve/fleets';
import { AgentError } from './agent-error.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Builds the environment of a fleet's processes. `overrides` has the connection settings. @throws AgentError `secret_missing` */
export function buildEnvironment(spec: FleetSpec, overrides: Environment): Environment {
  const secrets = Object.entries(spec.secrets).map(([variable, file]) => [variable, readSecret(variable, file)]);
  return { ...process.env, ...spec.env, ...Object.fromEntries(secrets), ...overrides };
}

function readSecret(variable: string, file: string): string {
  try {
    return readFileSync(file, 'utf8').replace(/\r?\n$/, '');
  } catch (cause) {
    const message = `Cannot read secret file ${file} for ${variable} on this host`;
    throw new AgentError({ code: 'secret_missing', variable, file }, message, { cause });
  }
}
