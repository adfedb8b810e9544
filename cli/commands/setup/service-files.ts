/**
 * Generates the files that run a node in production. They are derived from its configuration, so none needs
 * editing.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import process from 'node:process';
import { parseListenAddress, type Config } from '#node/config';
import type { CliIo } from '../../command.ts';
import { isWithin } from '../../files/disks.ts';
import { matchOwner } from '../../files/owner.ts';
import { namedFiles } from '../backup/key.ts';
import { nginxSite } from './nginx-site.ts';
import { PROMETHEUS_CONFIG, prometheusConfig } from './prometheus.ts';
import { PRIVILEGED_PORT_MAX, systemdUnits, type Program } from './systemd-units.ts';

export const NGINX_SITE = 'phr-nginx.conf';

export interface ServiceOptions {
  readonly configFile: string;
  readonly backupDirectory: string;
  readonly user: string;
  /** The TLS certificate of the nginx site. */
  readonly certificate: string;
  readonly certificateKey: string;
}

/** The text of each file, by name. */
export function serviceFiles(config: Config, options: ServiceOptions): Record<string, string> {
  const { api, monitor, dataDir } = config;
  const directory = dirname(options.configFile);
  const directories = isWithin(directory, dataDir) ? [directory] : [directory, dataDir];
  const files = [config.nodeKeyFile, config.genesisFile, ...namedFiles(config)];
  const { publicOrigin } = api;
  const listeners = [api, monitor, ...config.listen.map(parseListenAddress)];
  return {
    ...systemdUnits({
      ...options,
      program: currentProgram(),
      directories,
      files,
      hasPrivilegedPort:
        api.tls !== undefined ||
        listeners.some((one) => one !== undefined && one.port <= PRIVILEGED_PORT_MAX),
    }),
    ...(publicOrigin !== undefined &&
      api.behindProxy && {
        [NGINX_SITE]: nginxSite({
          ...options,
          publicOrigin,
          apiHost: api.host,
          apiPort: api.port,
          streamsMax: api.streamsMax,
        }),
      }),
    ...(monitor && { [PROMETHEUS_CONFIG]: prometheusConfig(config.name, monitor) }),
  };
}

export const currentProgram = (): Program => [process.execPath, resolve(process.argv[1] ?? 'phr')];

/** Writes the files that do not exist yet, and names those that differ. */
export function writeServiceFiles(
  io: CliIo,
  directory: string,
  files: Readonly<Record<string, string>>,
): void {
  for (const [name, text] of Object.entries(files)) {
    const file = join(directory, name);
    if (!existsSync(file)) {
      writeFileSync(file, text, { flag: 'wx' });
      matchOwner(file, directory);
      io.out(`${file}\n`);
    } else if (readFileSync(file, 'utf8') !== text)
      io.out(
        `${file} was kept, but differs from what this command writes; to renew it, move it away first\n`,
      );
  }
}
