import { quote, usageError } from '@reeve/command/cli-error';
import { findNameFault, toPersonName } from '@reeve/console/person-name';

/** Parses an address, a user name or an identity. @throws CliError `usage` */
export function parsePerson(text: string): string {
  const name = toPersonName(text);
  const fault = findNameFault(name);
  if (fault !== undefined) throw usageError(`Invalid name ${quote(name)}: ${fault}`);
  return name;
}
