/** Evaluates docs/monitoring/alerts.yml with Prometheus's own `promtool`. Skipped where that is not installed. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';

const RULES = fileURLToPath(new URL('../../docs/monitoring/alerts.yml', import.meta.url));
const promtool = (...words: string[]) => spawnSync('promtool', words, { encoding: 'utf8' });

/** One sample a minute, in promtool's notation. */
const HEALTHY: Readonly<Record<string, string>> = {
  phr_ready: '1x20',
  phr_working: '1x20',
  phr_syncing: '0x20',
  'phr_member_refusing{member="east"}': '0x20',
  phr_routes_failing: '0x20',
  phr_http_failures_total: '0x20',
  phr_urgent_mails_undelivered: '0x20',
  phr_urgent_mails_bounced: '0x20',
  phr_clock_offset_seconds: '0.1x20',
  phr_clock_paused: '0x20',
  phr_block_ahead_seconds: '0x20',
};

/** The samples that differ from a healthy node, and the only alert that may fire after 15 minutes. */
const CASES: readonly (readonly [Record<string, string>, string?])[] = [
  [{}],
  [{ phr_ready: '0x20' }, 'PhrCannotSave'],
  [{ phr_ready: '0x20', phr_working: '0x20' }, 'PhrNotWorking'],
  [{ 'phr_member_refusing{member="east"}': '1x20' }, 'PhrMemberRefuses'],
  [{ phr_routes_failing: '0x12 1 0x7' }, 'PhrRouteFails'],
  [{ phr_http_failures_total: '0+3x20' }, 'PhrRequestsFail'],
  [{ phr_http_failures_total: '0x8 2x12' }],
  [{ phr_urgent_mails_undelivered: '0x10 1x10' }, 'PhrUrgentMailUndelivered'],
  [{ phr_urgent_mails_bounced: '1x20' }, 'PhrUrgentMailBounced'],
  [{ phr_mail_working: '0x20' }, 'PhrMailFails'],
  [{ phr_mail_working: '1x12 0x7' }],
  [{ phr_openid_working: '0x20', phr_openid_unchecked: '9x20' }, 'PhrStaffSignInFails'],
  [{ phr_openid_working: '1x20', phr_openid_unchecked: '9x20' }, 'PhrStaffUnchecked'],
  [{ phr_fhir_ready: '0x20', phr_fhir_waiting: '1x20' }, 'PhrFhirWaiting'],
  [{ phr_fhir_ready: '0x20', phr_fhir_waiting: '0x20' }, 'PhrFhirNotReady'],
  [{ phr_gateway_ready: '0x20', phr_gateway_waiting: '1x20' }, 'PhrGatewayWaiting'],
  [{ phr_clock_offset_seconds: '1.5x20' }, 'PhrClockWrong'],
  [{ 'phr_setting_unusable{setting="api.tls"}': '1x20' }, 'PhrSettingUnusable'],
  [{ phr_openid_unsuspended_seconds: '86000+60x20' }, 'PhrStaffNotSuspended'],
  [{ phr_openid_unsuspended_seconds: '0+60x20' }],
  [{ phr_fhir_subscriptions_failing: '1x20' }, 'PhrFhirSubscriptionFails'],
  [{ phr_fhir_subscriptions_with_gap: '0x14 1x5' }, 'PhrFhirSubscriptionGap'],
  [{ phr_stand_in_ready: '1x20' }],
  [{ phr_stand_in_ready: '0x20' }, 'PhrStandInNotReady'],
  [{ phr_pages_reachable: '1x20' }],
  [{ phr_pages_reachable: '0x13 1 0x6' }, 'PhrPagesUnreachable'],
  [{ phr_hl7_certificate_start_seconds: '0x20', phr_hl7_certificate_end_seconds: '43200x20' }],
  [
    { phr_hl7_certificate_start_seconds: '-40000x20', phr_hl7_certificate_end_seconds: '3200x20' },
    'PhrHl7CertificateEnds',
  ],
  [{ phr_hl7_certificate_end_seconds: '43200x20' }, 'PhrHl7CertificateEnds'],
  [{ phr_backup_late: '1x20' }, 'PhrBackupLate'],
  [{ phr_backup_late: '1x20', 'phr_backup_job_late{backup="daily"}': '1x20' }, 'PhrBackupLate'],
  [{ phr_members: '4x20', phr_members_voting: '3x20', phr_quorum: '3x20' }, 'PhrNoSpareMember'],
  [{ phr_members: '2x20', phr_members_voting: '2x20', phr_quorum: '2x20' }],
  [{ 'phr_log_lines_dropped_total{program="backup"}': '0x8 2x12' }, 'PhrLogLinesDropped'],
  [{ phr_disk_sync_seconds: '2x20' }, 'PhrDiskSlow'],
  [{ phr_clock_paused: '1x20' }, 'PhrClockJumped'],
  [{ phr_block_ahead_seconds: '0x14 86400x5' }, 'PhrBlockFromFuture'],
];

it.skipIf(promtool('--version').error)('each fault fires its alert, and a healthy node fires none', () => {
  const directory = mkdtempSync(join(tmpdir(), 'phr-alerts-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const tests = CASES.map(([faults, alert]) => ({
    interval: '1m',
    input_series: Object.entries({ ...HEALTHY, ...faults }).map(([series, values]) => ({ series, values })),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '15m',
        exp_samples: alert ? [{ labels: `{alertname="${alert}"}`, value: 1 }] : [],
      },
    ],
  }));
  const file = join(directory, 'tests.json');
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }));
  for (const { status, stdout, stderr } of [
    promtool('check', 'rules', RULES),
    promtool('test', 'rules', file),
  ])
    expect(status, stdout + stderr).toBe(0);
});
