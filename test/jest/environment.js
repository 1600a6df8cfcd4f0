import { devNull } from 'node:os';
import { constants, createContext } from 'node:vm';
import { ModernFakeTimers } from '@jest/fake-timers';
import { ModuleMocker } from 'jest-mock';
import { installCommonGlobals } from 'jest-util';
import './code-cache.js';

/** Node's APIs return these types, so tests must see the same constructors. */
const SHARED_CONSTRUCTORS = ['Buffer', 'ArrayBuffer', 'Uint8Array'];

/** These projects download packages, so their processes may need the machine's extra certificates. */
const ONLINE_PROJECTS = ['package', 'installers', 'pnpm-git', 'soak', 'third-party'];
const { NODE_EXTRA_CA_CERTS } = process.env;

// Tests and their processes must not find the developer's AWS account, the instance metadata service, or any AWS host.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
Object.assign(process.env, {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_EC2_METADATA_SERVICE_ENDPOINT: 'http://127.0.0.1:1',
  AWS_ENDPOINT_URL: 'http://127.0.0.1:1',
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
});

/**
 * A replacement for `jest-environment-node` with an ordinary global object.
 *
 * Jest's own environment sends every read of a global, such as `Math` or `Map`, through a V8 interceptor and a proxy.
 * That makes the simulator and the property tests several times slower than the same code outside Jest.
 */
export default class PlainGlobalEnvironment {
  /** @param {{ projectConfig: import('jest').Config }} config */
  constructor({ projectConfig }) {
    // Parsing these certificates would slow down every process that a test starts.
    if (!ONLINE_PROJECTS.includes(projectConfig.displayName?.name)) delete process.env.NODE_EXTRA_CA_CERTS;
    else if (NODE_EXTRA_CA_CERTS !== undefined) process.env.NODE_EXTRA_CA_CERTS = NODE_EXTRA_CA_CERTS;
    const global = createContext(constants.DONT_CONTEXTIFY);
    for (const name of Object.getOwnPropertyNames(globalThis)) {
      if (!Object.hasOwn(global, name) && name !== 'jest-symbol-do-not-touch') defineLazily(global, name);
    }
    for (const name of SHARED_CONSTRUCTORS) global[name] = globalThis[name];
    global.global = global;
    installCommonGlobals(global, projectConfig.globals, 'off');
    this.global = global;
    this.context = global;
    this.moduleMocker = new ModuleMocker(global);
    this.fakeTimers = null;
    this.fakeTimersModern = new ModernFakeTimers({ config: projectConfig, global });
  }

  async setup() {}

  async teardown() {
    this.fakeTimersModern?.dispose();
    this.fakeTimersModern = null;
    this.context = null;
  }

  /** Workspace packages resolve to their TypeScript sources. */
  exportConditions() {
    return ['source', 'node', 'node-addons'];
  }

  getVmContext() {
    return this.context;
  }
}

/** Exposes one of Node's globals on first use. Reading some of them, such as `fetch`, loads a large module. */
function defineLazily(global, name) {
  const define = (value) => {
    Object.defineProperty(global, name, { configurable: true, value, writable: true });
    return value;
  };
  Object.defineProperty(global, name, { configurable: true, get: () => define(globalThis[name]), set: define });
}
