import { join, resolve } from 'node:path';
import type { ServeConfig } from './config/schema.ts';

/** The data directory of `reeve up` and `reeve serve`. */
export const DATA_DIR = './reeve-data';

/** Where a server keeps its data. The coordinator's files are directly in `dataDir`. */
export interface DataLayout {
  readonly dataDir: string;
  readonly historyDir: string;
  readonly agentDir: string;
  readonly consoleKey: string;
}

/** `reeve up` and `reeve serve` share this layout, so each opens the other's directory. */
export function locateData(config: Pick<ServeConfig, 'dataDir' | 'history' | 'agent' | 'console'>): DataLayout {
  const dataDir = resolve(config.dataDir ?? DATA_DIR);
  return {
    dataDir,
    historyDir: (config.history || undefined)?.dataDir ?? join(dataDir, 'history'),
    agentDir: (config.agent || undefined)?.dataDir ?? join(dataDir, 'agent'),
    consoleKey: (config.console || undefined)?.keyFile ?? join(dataDir, 'console-key'),
  };
}
