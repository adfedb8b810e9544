import { join } from 'node:path';
import { manualDirectory } from '../../installed-paths.ts';
import type { ServerKind } from '../../servers/layout.ts';

interface Address {
  readonly host?: string | undefined;
  readonly port: number;
}

export const PROMETHEUS_CONFIG = 'phr-prometheus.yml';

/**
 * The Prometheus configuration. It reads the alert rules from the installed package, so that an update keeps
 * them in sync with the metrics. It finds the servers in files beside it, so adding one needs no edit, and an
 * absent one raises no alert.
 */
export const prometheusConfig = (name: string, monitor: Address): string => `global:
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
      - targets: ["${targetOf(monitor)}"]
        labels: { institution: "${name}" }
${serverJob('fhir', name)}${serverJob('gateway', name)}`;

const serverJob = (kind: ServerKind, name: string): string => `  - job_name: phr-${kind}
    file_sd_configs:
      - files: ["phr-${kind}-targets*.json"]
    relabel_configs:
      - { target_label: institution, replacement: "${name}" }
`;

export const targetsFileName = (kind: ServerKind): string => `phr-${kind}-targets.json`;

export const prometheusTargets = (address: Address): string =>
  `${JSON.stringify([{ targets: [targetOf(address)] }])}\n`;

/** The host and port at which this machine reaches a listener. */
export function targetOf({ host = '127.0.0.1', port }: Address): string {
  const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[host] ?? host;
  return `${address.includes(':') ? `[${address}]` : address}:${port}`;
}
