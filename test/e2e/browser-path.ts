import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** In order of preference. The headless shell has no browser windows, so it opens a page with much less CPU time. */
const NAMES = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'];
const DIRECTORIES = (process.env.PATH ?? '').split(delimiter);

/** The browser executable on PATH. `CHROMIUM` overrides it. */
export const browserPath =
  process.env.CHROMIUM ??
  NAMES.flatMap((name) => DIRECTORIES.map((directory) => join(directory, name))).find((path) => existsSync(path));
