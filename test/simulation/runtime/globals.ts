/*
 * Replaces the clocks, timers, randomness and sockets of Node with those of the current simulated process, and forbids all
 * other I/O. Import this module before any product code, and only in the simulator's own process.
 */
import childProcess from 'node:child_process';
import crypto from 'node:crypto';
import dns from 'node:dns';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import os from 'node:os';
import timersPromises from 'node:timers/promises';
import tls from 'node:tls';
import { Registry } from '@prometheus-io/client';
import { SimulationError } from '../simulation-error.ts';
import { currentProcess, EPOCH_MS, outsideProcess, requireProcess } from './process.ts';
import { SimSocket } from './socket.ts';

class SimTimer {
  readonly #process = requireProcess();
  readonly #callback: () => void;
  readonly #delayMs: number;
  /** Timeline entries cannot be removed; an entry of an older generation does nothing. */
  #generation = 0;
  #isCleared = false;

  constructor(callback: () => void, delayMs: number) {
    this.#callback = callback;
    this.#delayMs = delayMs;
    this.refresh();
  }

  refresh(): this {
    this.#generation += 1;
    const generation = this.#generation;
    const isLive = () => generation === this.#generation && !this.#isCleared;
    this.#process.world.timeline.after(this.#delayMs, () => {
      // A paused process runs the callback later, and may clear the timer first.
      if (isLive()) this.#process.enter(() => isLive() && this.#callback());
    });
    return this;
  }

  clear(): void {
    this.#isCleared = true;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

function replaceTimers(): void {
  const timeout = (callback: () => void, ms?: number) => new SimTimer(callback, Math.max(1, ms || 1));
  const interval = (callback: () => void, ms: number) => {
    const timer: SimTimer = timeout(() => {
      timer.refresh();
      callback();
    }, ms);
    return timer;
  };
  const clear = (timer: SimTimer | undefined) => timer?.clear();
  Object.assign(globalThis, {
    setTimeout: timeout,
    setInterval: interval,
    setImmediate: (callback: () => void) => new SimTimer(callback, 0),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  });
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    timeout(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), ms);
    return controller.signal;
  };
}

function replaceClocks(): void {
  const elapsedMs = () => currentProcess()?.world.timeline.nowMs ?? 0;
  const skewMs = () => currentProcess()?.clockSkewMs ?? 0;
  const hrtime = () => [Math.floor(elapsedMs() / 1_000), Math.floor((elapsedMs() % 1_000) * 1e6)];
  Date.now = () => EPOCH_MS + skewMs() + Math.floor(elapsedMs());
  Object.defineProperties(performance, { now: { value: elapsedMs }, timeOrigin: { get: () => EPOCH_MS + skewMs() } });
  Object.assign(process, { hrtime: Object.assign(hrtime, { bigint: () => BigInt(Math.floor(elapsedMs() * 1e6)) }) });
  // All processes share the client's monotonic clock, which would mistake a skew that the uptime lacks for a suspend.
  os.uptime = () => (elapsedMs() + skewMs()) / 1_000;
}

function replaceRandomness(): void {
  const randomBytes = (length: number) => Buffer.from(Array.from({ length }, () => Math.floor(Math.random() * 256)));
  const randomUUID = () =>
    randomBytes(16)
      .toString('hex')
      .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  Math.random = () => requireProcess().random.fraction();
  Object.assign(crypto, { randomBytes, randomUUID });
}

function replaceHost(): void {
  const connect = ({ port }: { readonly port: number }) => new SimSocket(requireProcess(), port);
  Object.assign(net, { connect, createConnection: connect });
  os.hostname = () => currentProcess()?.name ?? 'simulator';
  Object.defineProperty(process, 'pid', { value: 1 });
}

/** Makes each function of a module fail the run when a simulated process calls it, even if that process catches the error. */
function forbid(moduleName: string, module: object, names = Object.keys(module)): void {
  for (const name of names) {
    const original: unknown = Reflect.get(module, name);
    if (typeof original !== 'function' || /^[A-Z]/.test(name)) continue;
    const apply = (_: unknown, self: unknown, args: unknown[]): unknown => {
      const caller = currentProcess();
      if (caller === undefined) return Reflect.apply(original, self, args);
      // A worker reads the code of its handlers, which is the same in every run.
      if (args[0] instanceof URL && args[0].href === import.meta.url)
        return outsideProcess(() => Reflect.apply(original, self, args));
      const error = new SimulationError('real_io', `${caller.name} called ${moduleName}.${name}, which is real I/O.`);
      void Promise.reject(error);
      throw error;
    };
    Reflect.set(module, name, new Proxy(original, { apply }));
  }
}

replaceTimers();
replaceClocks();
replaceRandomness();
replaceHost();
// A global list holds the metrics of every worker that has not stopped, which would keep all finished runs in memory.
Registry.prototype.registerMetric = () => {};
const ioModules = { childProcess, dns, 'dns.promises': dns.promises, fs, 'fs.promises': fs.promises, http, https, tls };
for (const [name, module] of Object.entries({ ...ioModules, timersPromises })) forbid(name, module);
forbid('net', net, ['createServer']);
Object.assign(timersPromises, { setImmediate: () => new Promise<void>((resolve) => setImmediate(resolve)) });
forbid('globalThis', globalThis, ['fetch']);
syncBuiltinESMExports();
