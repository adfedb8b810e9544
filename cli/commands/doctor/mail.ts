import type { StaffReport } from '#node/api';
import type { Config } from '#node/config';
import { accountNumber, okDiagnostic, type Diagnostic } from './diagnostic.ts';

const TEST_MAIL = {
  subject: 'Test message from PHR Mesh',
  text: 'An operator ran "phr doctor" to check that this node can send email. You need not do anything.',
  language: 'en',
};
const TEST_MAIL_MS_MAX = 60_000;

/**
 * Connects and signs in to the mail server. With `recipient` it also sends a message, which tests that the
 * server relays mail.
 */
export async function diagnoseMail({ mail }: Config, recipient: string | undefined): Promise<Diagnostic[]> {
  if (mail === undefined)
    return [
      {
        part: 'mail',
        state: recipient === undefined ? 'warning' : 'failed',
        text: 'no mail server is configured',
        safe: 'Your doctors see an urgent value only while they are signed in, even if the patient has chosen alert emails.',
        mend: 'Set "mail" in the configuration (INSTALL.md, "E-mail"), and restart the node.',
      },
    ];
  const { MailError, sendMail, verifyMailServer } = await import('#dashboard');
  const server = `${mail.host}:${mail.port}`;
  try {
    await verifyMailServer(mail);
    if (recipient === undefined)
      return [
        okDiagnostic('mail', `${server} accepts this node; --mail-to <address> also sends a test message`),
      ];
    await sendMail(mail, { ...TEST_MAIL, to: recipient }, AbortSignal.timeout(TEST_MAIL_MS_MAX));
    return [okDiagnostic('mail', `${server} accepted a test message; check that it arrives`)];
  } catch (error) {
    if (!(error instanceof MailError)) throw error;
    if (error.isBadAddress) {
      const text = `the address in --mail-to is malformed or does not exist (${error.summary})`;
      return [{ part: 'mail', state: 'failed', text, mend: 'Check the address, or try another one.' }];
    }
    return [
      {
        part: 'mail',
        state: 'failed',
        text: `${server} cannot be used (${error.summary})`,
        safe: 'Urgent values still appear on the worklists, and their mail is sent when the server works.',
        mend: remedyFor(String(error.facts['reason'] ?? error.facts['code'])),
      },
    ];
  }
}

/** Names the doctors whom no email would tell of an urgent value. */
export function diagnoseUnmailed(report: StaffReport | undefined): Diagnostic[] {
  const { count, accounts } = report?.unmailed ?? { count: undefined, accounts: [] };
  if (count === undefined) return [];
  if (count === 0) return [okDiagnostic('mail', 'every doctor gets emails about urgent values')];
  const others = count > accounts.length ? `, and ${count - accounts.length} more` : '';
  return [
    {
      part: 'mail',
      state: 'warning',
      text: `these doctors have no address for urgent values: ${accounts.map((id) => accountNumber(id)).join(', ')}${others}`,
      mend: 'Ask each of them to add one under Account. An administrator finds their names by these numbers.',
    },
  ];
}

function remedyFor(code: string): string {
  if (['ENOENT', 'EACCES'].includes(code)) return "Let the node's user read mail.passwordFile.";
  if (['ENOTFOUND', 'EAI_AGAIN'].includes(code))
    return 'Check mail.host, which must be in DNS or /etc/hosts.';
  if (code === 'certificate')
    return "Check that the server's certificate is valid for mail.host, and that this machine trusts its authority.";
  if (code === 'EAUTH')
    return 'Check mail.user and the password. If the server does not accept passwords, as with Microsoft 365, use a relay (INSTALL.md, "E-mail").';
  return ['EENVELOPE', 'EMESSAGE'].includes(code)
    ? 'Check the address, and that the server relays for this machine and for mail.from.'
    : "Check mail.host, mail.port and mail.security, the firewall and the server's certificate.";
}
