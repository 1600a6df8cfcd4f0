import { createHash } from 'node:crypto';
import { shellQuote } from '@reeve/command/output/format';
import { SEPARATE_UNITS } from '../separate-units.ts';
import type { Script } from './ssh.ts';

export const ETC = '/etc/reeve';
export const UNITS = '/etc/systemd/system';
/** Holds the checksum of each file as it was installed. A file that differs from it was edited on the host. */
export const INSTALLED = `${ETC}/.installed`;
/** Holds the fingerprint of the version and the files with which the service last became healthy. */
export const STARTED = `${ETC}/.started`;
/** The entries of a data directory that are not the coordinator's data, as arguments of `find`. */
export const NOT_DATA = ['myid', 'serve', 'history', 'agent', 'console-key', '.gitignore', 'lost+found']
  .map((name) => `! -name ${name}`)
  .join(' ');

/** Where a host keeps its data. */
export interface DataPaths {
  readonly dataDir: string;
  readonly logDir: string;
  readonly historyDir: string;
}

/** What is installed and running on a host. */
export interface HostState {
  /** The host name, under which its agent registers. */
  readonly name: string;
  /** The version that /opt/reeve/current points to. */
  readonly version: string | undefined;
  /** The major version of that package. A directory that was made by hand may have any name. */
  readonly major: number | undefined;
  /** Whether `reeve.service` runs, or is being restarted. */
  readonly isActive: boolean;
  /** The separate units that are enabled or running. */
  readonly separateUnits: readonly string[];
  /** The drop-ins of the separate units. */
  readonly dropIns: readonly string[];
  readonly hasData: boolean;
  readonly hasHistory: boolean;
  /** Checksums by file name. */
  readonly files: ReadonlyMap<string, string>;
  readonly installed: ReadonlyMap<string, string>;
  readonly started: string | undefined;
}

/** Prints the facts of a host, one `KEY VALUE` per line. It changes nothing. */
export function inspectionScript({ dataDir, historyDir }: DataPaths): Script {
  const lines = `echo "name $(hostname)"
[ ! -e /opt/reeve/current ] || echo "version $(basename "$(readlink -f /opt/reeve/current)")"
manifest=/opt/reeve/current/node_modules/reeve/package.json
[ ! -e $manifest ] || echo "major $(node -p "parseInt(require('$manifest').version)")"
echo "service $(systemctl is-active reeve)"
for unit in ${SEPARATE_UNITS.join(' ')}; do
  if systemctl --quiet is-enabled $unit 2>/dev/null || systemctl --quiet is-active $unit; then echo "unit $unit"; fi
  for file in ${UNITS}/$unit.service.d/*.conf; do [ ! -f "$file" ] || echo "drop-in $file"; done
done
[ -z "$(find ${shellQuote(dataDir)}/ -mindepth 1 -maxdepth 1 ${NOT_DATA} 2>/dev/null)" ] || echo "data yes"
[ ! -e ${shellQuote(historyDir)}/history.db ] || echo "history yes"
for file in ${ETC}/* ${UNITS}/reeve.service; do
  [ ! -f "$file" ] || echo "file $(sha256sum < "$file" | cut -c -64) \${file##*/}"
done
for file in ${INSTALLED}/*; do [ ! -f "$file" ] || echo "installed $(cat "$file") \${file##*/}"; done
[ ! -f ${STARTED} ] || echo "started $(cat ${STARTED})"`;
  return { purpose: 'read the installation', lines };
}

export function parseHostState(output: string): HostState {
  const lines = output.split('\n');
  const all = (key: string) => lines.flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1) : []));
  const checksums = (key: string) => new Map(all(key).map((value) => [value.slice(65), value.slice(0, 64)]));
  return {
    name: all('name')[0] ?? '',
    version: all('version')[0],
    major: all('major').map(Number)[0],
    isActive: ['active', 'activating', 'reloading'].includes(all('service')[0] ?? ''),
    separateUnits: all('unit'),
    dropIns: all('drop-in'),
    hasData: all('data').length > 0,
    hasHistory: all('history').length > 0,
    files: checksums('file'),
    installed: checksums('installed'),
    started: all('started')[0],
  };
}

export function checksum(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}
