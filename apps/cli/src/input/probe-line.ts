import { type Check, commandCheck, httpCheck, tcpCheck } from '@reeve/discovery';
import { usageError } from '../cli-error.ts';
import { type Address, parseAddress } from './address.ts';
import { PROBE_FORMS } from './probe-forms.ts';

/**
 * Parses `--probe`.
 *
 * @param own the address of the instance, used by a bare `tcp`
 */
export function probeCheck(text: string, own: Address): Check {
  if (/^https?:\/\//.test(text) && URL.canParse(text)) return httpCheck(text);
  if (text === 'tcp') return tcpCheck({ host: own.address, port: own.port });
  if (text.startsWith('tcp://')) {
    const { address, port } = parseAddress(text.slice('tcp://'.length));
    return tcpCheck({ host: address, port });
  }
  const line = text.startsWith('cmd:') ? text.slice('cmd:'.length).trim() : '';
  if (line !== '') return commandCheck(['/bin/sh', '-c', line]);
  throw usageError('Invalid --probe value', `Use ${PROBE_FORMS}.`);
}
