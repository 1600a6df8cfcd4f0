import { quote, usageError } from '@reeve/command/cli-error';
import { optionValue } from '@reeve/command/input/option-value';

/** A host name or IP address, and a TCP port. */
export interface Address {
  readonly address: string;
  readonly port: number;
}

const PORT_MAX = 65_535;

/** Parses `host:port`. An IPv6 address must be in brackets. */
export function parseAddress(text: string): Address {
  const [, bracketed, plain, digits = ''] = /^(?:\[([^\]]+)\]|([^:\s]+)):(\d{1,5})$/.exec(text) ?? [];
  const address = bracketed ?? plain;
  const port = Number(digits);
  if (address !== undefined && port >= 1 && port <= PORT_MAX) return { address, port };
  throw usageError(`Invalid address ${quote(text)}`, 'Examples: 10.0.0.7:8080, host.example:80, [::1]:8080.');
}

export const address = optionValue(parseAddress);
