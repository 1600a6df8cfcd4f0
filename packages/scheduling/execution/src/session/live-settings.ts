import { codeOf, messageOf } from '@reeve/base';
import { ConfigFollower } from '@reeve/configuration';
import { configPath, resolveWorkerSettings, type WorkerLiveSettings, workerSettings } from '@reeve/tasks';
import type { WorkerSessionOptions } from './session-options.ts';

interface LiveSettingsOptions extends Pick<WorkerSessionOptions, 'client' | 'settings' | 'logger' | 'pool' | 'remote'> {
  readonly onChange: () => void;
}

/**
 * The settings that can change while a worker runs, such as `workers/<name or fleet>/slots` in the configuration. A
 * setting for the worker's name overrides one for its fleet. Missing settings keep their startup values.
 */
export class LiveSettings {
  readonly #options: LiveSettingsOptions;
  readonly #follower: ConfigFollower;
  #current: WorkerLiveSettings = {};

  constructor(options: LiveSettingsOptions) {
    const { name, fleet, labels, root } = options.settings;
    this.#options = options;
    this.#follower = new ConfigFollower(options.client, {
      path: configPath(root),
      follow: ['workers'],
      id: name,
      labels: { ...labels, fleet },
      // An HTTP worker is not listed among the followers of the configuration.
      report: options.remote === undefined ? 'on' : 'off',
    });
  }

  get slots(): number {
    return this.#current.slots ?? this.#options.settings.slots;
  }

  get queues(): readonly string[] {
    const { settings, pool } = this.#options;
    const added = settings.servesHandlerQueues ? pool.handlers.queues : [];
    return this.#current.queues ?? [...new Set([...settings.queues, ...added])];
  }

  /** Resolves when the settings are loaded. If they cannot be, it logs a warning and keeps the startup values. */
  async start(): Promise<void> {
    const setting = this.#follower.follow('workers', workerSettings, {});
    setting.events.subscribe((event) => {
      if (event.kind === 'refused') this.#warn(event.problem);
      else this.#apply(resolveWorkerSettings(event.after, this.#options.settings));
    });
    this.#follower.events.subscribe((event) => {
      // The next session starts its own follower.
      if (event.kind === 'lost' && codeOf(event.cause) !== 'session_over') this.#warn(messageOf(event.cause));
    });
    // The `lost` event has already logged the error.
    await this.#follower.start().catch(() => undefined);
    // An earlier session may have set a different level.
    this.#options.settings.setLogLevel(this.#current.logLevel);
  }

  /** Stops following the configuration. Takes at most two seconds. */
  async stop(): Promise<void> {
    await this.#follower.stop();
  }

  #apply(settings: WorkerLiveSettings): void {
    const isSame = JSON.stringify(settings) === JSON.stringify(this.#current);
    const { logLevel: before } = this.#current;
    this.#current = settings;
    if (isSame) return;
    this.#options.logger.info({ event: 'worker_settings', ...settings }, 'configured worker settings in use');
    if (settings.logLevel !== before) this.#options.settings.setLogLevel(settings.logLevel);
    this.#options.onChange();
  }

  #warn(reason: string): void {
    this.#options.logger.warn(
      { event: 'worker_settings_unusable', reason },
      'cannot use the configured worker settings; keeping the previous ones',
    );
  }
}
