import { toBase64Url, utf8, type Backend } from '#crypto';
import { API_PREFIX, STAFF_REPORT_CONTEXT, staffReportSchema, type StaffReport } from '#node/api';
import { createSelfSealer } from '#node/backup/self-sealed-box.ts';
import { staffSettings, type Config } from '#node/config';
import { nodeKeysOf, readNodeKeyFile } from '#node/node-key.ts';
import { localApiUrl } from '../../fetch-status.ts';
import { accountNumber, okDiagnostic, type Diagnostic } from './diagnostic.ts';
import { diagnoseUnmailed } from './mail.ts';
import { diagnoseOwnStandIn } from './stand-in.ts';

const TIMEOUT_MS = 30_000;

/**
 * Says whether staff need a second factor, whom it stops, and which members would let a passphrase through.
 * The same report says whether the stand-in is ready.
 */
export async function diagnoseSecondFactor(
  config: Config,
  backend: Backend,
  isRunning: boolean,
): Promise<Diagnostic[]> {
  const isExempt = config.devnet && config.staff === undefined;
  if (isExempt && config.standIn === undefined && config.mail === undefined) return [];
  const report = isRunning ? await fetchStaffReport(config, backend) : undefined;
  return [
    ...(isExempt ? [] : describeSecondFactor(config, report)),
    ...diagnoseOwnStandIn(config, report),
    ...diagnoseUnmailed(report),
  ];
}

/** @param report undefined if the node gave none */
export function describeSecondFactor(
  config: Parameters<typeof staffSettings>[0],
  report: StaffReport | undefined,
): Diagnostic[] {
  const { secondFactor, logSignIns, outageNetworks } = staffSettings(config);
  const unlogged = warning(
    'the log cannot say when or from where a professional’s account was used',
    'Set staff.logSignIns to true, and restart the node.',
  );
  return [
    settingDiagnostic(secondFactor, report),
    ...(report === undefined
      ? []
      : [...accountDiagnostics(report, outageNetworks !== undefined), ...memberDiagnostics(report)]),
    ...(logSignIns ? [] : [unlogged]),
  ];
}

function settingDiagnostic(setting: boolean | 'announce', report: StaffReport | undefined): Diagnostic {
  const text = 'a passphrase alone opens a staff account';
  if (setting === false && report?.secondFactor === 'required')
    return warning(`after the next restart, ${text}`, 'Set staff.secondFactor to true again.');
  if (setting === false)
    return warning(
      text,
      'Set staff.secondFactor to "announce", so that the pages ask staff for a passkey or a link. Set it to true once they are ready: see SECOND-FACTOR.md.',
    );
  if (setting === 'announce')
    return warning(
      `${text}, because the second factor is only announced`,
      `${report?.secondFactor === 'off' ? 'Restart the node, so that its pages announce it. ' : ''}Set staff.secondFactor to true once staff and programs are ready.`,
    );
  if (report === undefined)
    return {
      part: 'staff',
      state: 'skipped',
      text: 'staff.secondFactor is set, but the node has not confirmed that it applies',
    };
  return report.secondFactor === 'required'
    ? okDiagnostic('staff', 'a passphrase alone opens no staff account at this node')
    : {
        part: 'staff',
        state: 'failed',
        text: `staff.secondFactor is set, but ${text} at the running node`,
        mend: 'Restart the node.',
      };
}

function* accountDiagnostics(
  { secondFactor, passphraseOnly, accounts, linkedOnly }: StaffReport,
  hasOutageNetworks: boolean,
): Generator<Diagnostic> {
  const stops = secondFactor === 'required' ? 'stops' : 'would stop';
  const listed = accounts.map(({ id, role }) => `${accountNumber(id)} (${role})`);
  if (passphraseOnly > accounts.length) listed.push(`and ${passphraseOnly - accounts.length} more`);
  yield passphraseOnly === 0
    ? okDiagnostic('staff', `the second factor ${stops} no account at this node`)
    : {
        ...warning(
          `the second factor ${stops} ${counted(passphraseOnly, 'account')} with a passphrase, but no passkey or link: ${listed.join(', ')}`,
          'Each person adds a passkey, or links the staff sign-in. Each program moves from --account to --keystore.',
        ),
        safe: 'Recovery codes and keystores keep working; the node cannot see who has one.',
      };
  if (linkedOnly > 0)
    yield warning(
      `with the second factor, ${counted(linkedOnly, 'linked account')} without a passkey can sign in only by recovery code while the provider is down${hasOutageNetworks ? ', except from staff.outageNetworks' : ''}`,
      `Ask linked staff to add a passkey too${hasOutageNetworks ? '' : ', or set staff.outageNetworks'}.`,
    );
}

function* memberDiagnostics({ members }: StaffReport): Generator<Diagnostic> {
  const silent = members.flatMap(({ name, answer }) => (answer === 'silent' ? [name] : []));
  if (silent.length > 0)
    yield warning(
      `these members did not answer, and may not know your staff.secondFactor: ${silent.join(', ')}`,
      'Run this check again when they are connected.',
    );
}

async function fetchStaffReport(config: Config, backend: Backend): Promise<StaffReport | undefined> {
  const { root, lineage } = readNodeKeyFile(config.nodeKeyFile);
  const sealer = createSelfSealer({ backend, keys: nodeKeysOf(backend, root, lineage) });
  const request = toBase64Url(sealer.seal(utf8(STAFF_REPORT_CONTEXT), utf8(String(Date.now()))));
  const answer: unknown = await fetch(`${localApiUrl(config)}${API_PREFIX}/staff/report`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ request }),
    redirect: 'error',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
    .then((response) => response.json())
    .catch(() => undefined);
  return staffReportSchema.safeParse(answer).data;
}

const warning = (text: string, mend: string): Diagnostic => ({ part: 'staff', state: 'warning', text, mend });

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
