/**
 * Generates the files that run a node in production. They are derived from its configuration, so none needs
 * editing.
 */
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import process from 'node:process';
import type { Config } from '#node/config';
import { manualDirectory } from '../../installed-paths.ts';
import { nginxSite } from './nginx-site.ts';
import { systemdUnits } from './systemd-units.ts';

export const NGINX_SITE = 'phr-nginx.conf';
export const PROMETHEUS_CONFIG = 'phr-prometheus.yml';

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
  const toData = relative(directory, dataDir);
  const directories = toData.startsWith('..') || isAbsolute(toData) ? [directory, dataDir] : [directory];
  const program = [process.execPath, resolve(process.argv[1] ?? 'phr')] as const;
  const { publicOrigin } = api;
  return {
    ...systemdUnits({ ...options, program, directories, isTls: api.tls !== undefined }),
    ...(publicOrigin !== undefined &&
      api.behindProxy && { [NGINX_SITE]: nginxSite({ ...options, publicOrigin, apiPort: api.port }) }),
    ...(monitor && { [PROMETHEUS_CONFIG]: prometheusConfig(config.name, monitor) }),
  };
}

/**
 * The Prometheus configuration. It reads the alert rules from the installed package, so that an update keeps
 * them in sync with the metrics.
 */
function prometheusConfig(name: string, { host, port }: NonNullable<Config['monitor']>): string {
  const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[host] ?? host;
  const target = `${address.includes(':') ? `[${address}]` : address}:${port}`;
  return `global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - ${JSON.stringify(join(manualDirectory, 'monitoring', 'alerts.yml'))}
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["localhost:9093"]
scrape_configs:
  - job_name: phr
    static_configs:
      - targets: ["${target}"]
        labels: { member: "${name}" }
`;
}
