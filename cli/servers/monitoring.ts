/** The metrics port of a FHIR server or a gateway. */
import { isIP } from 'node:net';
import type { Metric, Monitored } from '#servers/fhir';
import type { InstitutionGateway } from '#servers/gateway';
import type { ServedCertificate } from '#node/services/served-certificate.ts';
import { droppedLinesWarning } from '#node/monitoring/log-advice.ts';
import { UsageError, type CliIo } from '../command.ts';
import type { Options } from '../options.ts';
import type { ServerKind } from './layout.ts';
import type { ServerBackup } from './server-backup.ts';

export const METRICS_OPTIONS = {
  '--metrics-port <n>': 'serve /healthz, /readyz and /metrics on this port, without authentication',
  '--metrics-host <address>': 'IP address of that port (default: 127.0.0.1)',
};

export function readMetricsAddress(options: Options): { host: string | undefined; port: number } | undefined {
  const [host, port] = [
    options.text('metrics-host'),
    options.integer('metrics-port', { min: 0, max: 65_535 }),
  ];
  if (host !== undefined && (port === undefined || isIP(host) === 0))
    throw new UsageError('--metrics-host takes an IP address, and needs --metrics-port');
  return port === undefined ? undefined : { host, port };
}

/** Uses the names of a node's backup metrics, so that the same alert rules apply. */
export function backupMonitor(kind: ServerKind, backup: ServerBackup | undefined): Monitored {
  const status = (): ServerBackup['status'] =>
    backup?.status ?? { atMs: null, isLate: true, isOnDataDisk: false, error: 'this server has no --backup' };
  return {
    metrics: () => [
      [
        'phr_backup_job_time_seconds',
        'when this job last succeeded, Unix time',
        () => ({ [kind]: (status().atMs ?? 0) / 1000 }),
        'backup',
      ],
      [
        'phr_backup_job_late',
        '1 if this job has failed or is overdue',
        () => ({ [kind]: Number(status().isLate) }),
        'backup',
      ],
      [
        'phr_backup_on_data_disk',
        '1 if a backup is on the file system of the data that it copies',
        () => Number(status().isOnDataDisk),
      ],
    ],
    problems() {
      const { isLate, isOnDataDisk, error = 'check its disk' } = status();
      if (isLate) return [{ state: 'warning', text: `There is no recent backup: ${error}.` }];
      return isOnDataDisk ? [{ state: 'warning', text: "The backup is on the server's own disk." }] : [];
    },
  };
}

/** Reports a renewal that cannot be used, under the name of a node's metric. */
export function certificateMonitor(
  option: string,
  certificate: Pick<ServedCertificate, 'fault'> | undefined,
): Monitored {
  return {
    metrics: () => [
      [
        'phr_setting_unusable',
        '1 while the server cannot use the file that this option names',
        () => ({ [option]: Number(certificate?.fault !== undefined) }),
        'setting',
      ],
    ],
    problems() {
      if (certificate?.fault === undefined) return [];
      const text = `The files of ${option} cannot be used (${certificate.fault}). The server keeps its certificate, but cannot start again until they are repaired.`;
      return [{ state: 'warning', text }];
    },
  };
}

/** Reports dropped log lines, under the name of a node's metric. */
export function logMonitor(kind: ServerKind, { droppedLines }: Pick<CliIo, 'droppedLines'>): Monitored {
  return {
    metrics: () => [
      [
        'phr_log_lines_dropped_total',
        'log lines that this program could not write',
        () => ({ [kind]: droppedLines?.()?.lines ?? 0 }),
        'program',
      ],
    ],
    problems() {
      const text = droppedLinesWarning('server', droppedLines?.(), Date.now());
      return text === undefined ? [] : [{ state: 'warning', text }];
    },
  };
}

export function gatewayMonitor(
  institution: InstitutionGateway,
  certificate: ServedCertificate | undefined,
): Monitored {
  const metrics: Metric[] = [
    [
      'phr_gateway_enrolments_failing',
      'apps whose readings cannot be written',
      () => institution.failingEnrolments,
    ],
  ];
  if (certificate !== undefined)
    metrics.push(
      [
        'phr_gateway_certificate_start_seconds',
        "when the gateway's certificate became valid, Unix time",
        () => certificate.current.startsAtMs / 1000,
      ],
      [
        'phr_gateway_certificate_end_seconds',
        "when the gateway's certificate expires, Unix time",
        () => certificate.current.expiresAtMs / 1000,
      ],
    );
  return {
    metrics: () => metrics,
    problems() {
      const { queueFailure: code, file } = institution.gateway;
      if (code !== null)
        return [{ state: 'failed', text: `Readings cannot be saved (${code}). Check the disk.` }];
      if (file.damagedCopy === undefined) return [];
      const text = `The queue was damaged, and has been repaired. The log's "damaged" events count the lost readings. Check the disk, then delete ${file.damagedCopy}.`;
      return [{ state: 'warning', text }];
    },
  };
}
