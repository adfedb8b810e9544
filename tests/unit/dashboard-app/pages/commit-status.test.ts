import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { HANDLERS, type CallName, type OutputOf } from '../../../../dashboard/app/worker/calls.ts';
import { arabicCatalogue as arabic } from '../../../../dashboard/app/i18n/catalogue-ar.ts';
import { englishCatalogue as english } from '../../../../dashboard/app/i18n/catalogue-en.ts';
import type { TranslationText } from '../../../../dashboard/app/i18n/types.ts';

const APP = fileURLToPath(new URL('../../../../dashboard/app/', import.meta.url));

/**
 * What a form says once it has written. `agreed`: the block. `stored`: the block, and on how many nodes. `page:`: the page that it leads to says it. `node:`: a sentence that speaks of no
 * agreement, because this node alone keeps it, or no block is known. `list`: nothing but the list of this node, read anew. `here`: a sentence
 * about this browser alone.
 */
type Says = 'agreed' | 'stored' | 'list' | 'opens-chart' | `${'page' | 'node' | 'here'}:${string}`;

/** Whatever gives back the block that it was agreed in has written; some that only read say how far they read. */
type Reading =
  | 'account.verify-proof'
  | `auditor.${'events' | 'export' | 'verify'}`
  | 'contact.conversation'
  | 'patient.audit'
  | 'patient.request'
  | 'record.open'
  | 'researcher.accesses';
type Written = Exclude<
  { [N in CallName]: OutputOf<N> extends { height: number | null } ? N : never }[CallName],
  Reading
>;

/** Every form that writes: by what it calls, where it stands and what it says. Without one, this does not compile. */
const FORMS: Record<Written, [file: string, says: Says]> &
  Partial<Record<CallName, [file: string, says: Says]>> = {
  'patient.add-reading': ['pages/patient/add-measurement.tsx', 'stored'],
  'patient.add-document': ['pages/patient/upload-list.tsx', 'stored'],
  'patient.discard-upload': ['pages/patient/upload-list.tsx', 'agreed'],
  'patient.import': ['pages/patient/import/import-report.tsx', 'stored'],
  'patient.undo-import': ['pages/patient/import/import-file.tsx', 'agreed'],
  'patient.share': ['pages/patient/new-share.tsx', 'agreed'],
  'patient.revoke': ['pages/patient/shares.tsx', 'agreed'],
  'patient.refuse': ['pages/patient/request.tsx', 'agreed'],
  'patient.accept-doctor': ['pages/patient/doctors.tsx', 'agreed'],
  'patient.end-doctor': ['pages/patient/doctors.tsx', 'agreed'],
  'patient.emergency-in': ['pages/patient/emergency.tsx', 'agreed'],
  'patient.emergency-out': ['pages/patient/emergency.tsx', 'agreed'],
  'patient.emergency-end': ['pages/patient/emergency.tsx', 'agreed'],
  'patient.emergency-review': ['pages/patient/emergency.tsx', 'agreed'],
  'patient.end-ward': ['pages/patient/guardians.tsx', 'agreed'],
  'patient.renew-keys': ['pages/patient/guardians.tsx', 'agreed'],
  'patient.move': ['pages/account/institution.tsx', 'agreed'],
  'patient.stay': ['pages/account/institution.tsx', 'agreed'],
  'patient.start-anew': ['pages/patient/unseal-record.tsx', 'agreed'],
  'patient.unseal-code': ['pages/patient/unseal-record.tsx', 'agreed'],
  'patient.unseal-deposit': ['pages/patient/unseal-record.tsx', 'agreed'],
  'patient.enrol': ['pages/patient/enrol-device.tsx', 'agreed'],
  'patient.revoke-device': ['pages/patient/devices.tsx', 'agreed'],
  'contact.send': ['pages/messaging/message-form.tsx', 'agreed'],
  'contact.send-advice': ['pages/messaging/consult.tsx', 'node:contact.advice.sent'],
  'entry.save': ['pages/entry/entry-page.tsx', 'stored'],
  'entry.add': ['pages/entry/entry-page.tsx', 'stored'],
  'entry.save-appointment': ['pages/entry/entry-page.tsx', 'stored'],
  'entry.cancel-appointment': ['pages/record/record-actions.tsx', 'agreed'],
  'entry.strike': ['pages/record/record-actions.tsx', 'agreed'],
  'doctor.add-note': ['pages/doctor/add-note.tsx', 'stored'],
  'desk.enrol': ['pages/desk/enrol.tsx', 'node:desk.enrol.done'],
  'desk.forget': ['pages/desk/enrol.tsx', 'list'],
  'desk.issue-card': ['pages/desk/registration.tsx', 'node:desk.issued.text'],
  'desk.block-card': ['pages/desk/registration.tsx', 'agreed'],
  'desk.set-name': ['pages/desk/registration.tsx', 'agreed'],
  'desk.bar': ['pages/desk/registration.tsx', 'agreed'],
  'desk.set-emergency': ['pages/desk/registration.tsx', 'agreed'],
  'desk.close': ['pages/desk/registration.tsx', 'agreed'],
  'desk.copy': ['pages/desk/close-record.tsx', 'node:desk.copy.done'],
  'desk.consent': ['pages/administrator/open-recoveries.tsx', 'agreed'],
  'desk.claim-keys': ['pages/patient/unseal-record.tsx', 'agreed'],
  'phone.set': ['pages/account/work-phone.tsx', 'agreed'],
  'login.link': ['pages/openid/linked-notice.tsx', 'node:openid.linked'],
  'login.unlink': ['pages/openid/staff-logins.tsx', 'agreed'],
  'alerts.set-limits': ['pages/alerts/limits.tsx', 'agreed'],
  'alerts.set-emails': ['pages/alerts/alert-emails.tsx', 'list'],
  'alerts.acknowledge': ['pages/alerts/acknowledge-button.tsx', 'list'],
  'doctor.give-keys': ['pages/doctor/patients.tsx', 'agreed'],
  'doctor.request-access': ['pages/doctor/new-request.tsx', 'agreed'],
  'doctor.refuse-request': ['pages/doctor/requests.tsx', 'agreed'],
  'doctor.delegate': ['pages/doctor/delegate.tsx', 'agreed'],
  'doctor.revoke': ['pages/doctor/delegations.tsx', 'agreed'],
  'doctor.request-emergency': ['pages/doctor/emergency.tsx', 'agreed'],
  'doctor.end-emergency': ['pages/doctor/emergency.tsx', 'agreed'],
  // An opening is a line of the ledger too.
  'doctor.shared-opened': ['pages/record/receipts.tsx', 'agreed'],
  'doctor.open-emergency': ['pages/record/receipts.tsx', 'agreed'],
  'team.add-member': ['pages/team/members.tsx', 'list'],
  'team.remove-member': ['pages/team/members.tsx', 'list'],
  'team.admit': ['pages/team/admit.tsx', 'opens-chart'],
  'team.refer': ['pages/team/refer.tsx', 'agreed'],
  'team.discharge': ['pages/team/care-teams.tsx', 'list'],
  'team.propose': ['pages/team/settings.tsx', 'agreed'],
  'team.approve': ['pages/team/pending-acts.tsx', 'agreed'],
  'team.new-card': ['pages/team/patient-card.tsx', 'list'],
  'team.bar': ['pages/account/access-review.tsx', 'list'],
  'team.block-card': ['pages/account/access-review.tsx', 'list'],
  'team.extend': ['pages/team/care-teams.tsx', 'node:team.extend.done'],
  'researcher.ask': ['pages/researcher/send-requests.tsx', 'agreed'],
  'administrator.decide': ['pages/administrator/review-application.tsx', 'agreed'],
  'administrator.assign': ['pages/administrator/assign-doctor.tsx', 'agreed'],
  'administrator.correct': ['pages/administrator/person.tsx', 'agreed'],
  'administrator.end-assignment': ['pages/administrator/person.tsx', 'agreed'],
  'administrator.emergency-act': ['pages/common/emergency-list.tsx', 'agreed'],
  'administrator.recovery-act': ['pages/administrator/open-recoveries.tsx', 'agreed'],
  'administrator.guardian-act': ['pages/administrator/guardians.tsx', 'agreed'],
  'administrator.proposal-act': ['pages/administrator/proposals.tsx', 'agreed'],
  'administrator.receive': ['pages/administrator/review-move.tsx', 'agreed'],
  'administrator.end-sessions': ['pages/administrator/person.tsx', 'node:administrator.standing.ended'],
  'auditor.review': ['pages/common/emergency-list.tsx', 'agreed'],
  'account.register': ['pages/public/register.tsx', 'page:pages/account/application-status.tsx'],
  'account.decide': ['pages/account/alerts.tsx', 'agreed'],
  'account.replace-keys': ['pages/account/replace-keys.tsx', 'node:keys.done.lead'],
  'account.add-passkey': ['pages/account/passkeys.tsx', 'node:account.passkeys.added'],
  'account.remove-wrap': ['pages/account/passkeys.tsx', 'list'],
  'account.change-passphrase': ['pages/account/passphrase.tsx', 'node:account.passphrase.changed.text'],
  'account.recovery-code': ['pages/account/recovery-sheet.tsx', 'node:public.sheet.warning'],
  'account.end-session': ['pages/account/sessions.tsx', 'list'],
  'account.end-other-sessions': ['pages/account/sessions.tsx', 'node:account.sessions.only'],
  'mail.choose': ['pages/account/email-notifications.tsx', 'node:account.mail.saved'],
  'mail.confirm': ['pages/account/email-notifications.tsx', 'list'],
  'mail.stop': ['pages/account/email-notifications.tsx', 'list'],
  'draft.save': ['design/forms/draft-notice.tsx', 'here:clinical.draft.where'],
};

/**
 * Not a form: lines that the ledger gets because something was read, upkeep, and what is said to the worker alone.
 */
const NO_FORMS: CallName[] = [
  'record.printed',
  'record.pending-lines',
  'patient.pause-upload',
  'contact.mark-read',
  'team.acknowledge-card',
  'outbox.count',
  'outbox.list',
  'outbox.flush',
  'outbox.retry',
  'outbox.discard',
  'restart.report',
  'restart.dismiss',
  'draft.drop',
  'draft.drop-all',
];

const source = (file: string): string => readFileSync(join(APP, file), 'utf8');
const all = readdirSync(APP, { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile() && /\.tsx?$/.test(entry.name))
  .map((entry) => join(entry.parentPath, entry.name).slice(APP.length));
/** Calls that something on a page sets off, in whatever file. */
const setOff = new Set(
  all
    .filter((file) => !file.startsWith('worker/'))
    .flatMap((file) =>
      [
        ...source(file).matchAll(
          /(?:useAction\(|call\(|\scall=)\s*['"]([a-z]+\.[a-z-]+)['"]|action(?:=|: )(?:'[^']+' \| )*['"]([a-z]+\.[a-z-]+)['"]/g,
        ),
      ].map(([, name, action]) => name ?? action ?? ''),
    ),
);
/** What only asks, opens, or wipes keys, though a button sets it off. */
const READING =
  /^(?:account\.(?:alert-kinds|begin-replacement|enter-by-code|place|agreed|passkey-salt|unlock|keep|come-back|refresh|lock|ended|sign-out|confirm|practise|request-recovery|verify-proof)|alerts\.worklist|desk\.(?:duplicates|compare|request-claim)|draft\.load|record\.save-file|patient\.(?:download|audit-file|invite|look-at-file)|doctor\.(?:find-patient|who-to-ask|emergency-place)|researcher\.export|administrator\.(?:read-recovery|look-for)|auditor\.(?:verify|export))$/;

/** Words that speak of an agreement of the network. */
const CLAIM = /agreed|block|\{height\}|كتلة|اتفقت/i;

function messageOf(key: string, tag: 'en' | 'ar'): TranslationText | undefined {
  const words: Record<string, TranslationText> = tag === 'en' ? english : arabic;
  return words[key];
}

describe('a form that writes', () => {
  it('is in the table: nothing that a page sets off is of neither kind', () => {
    expect([...setOff].filter((name) => !HANDLERS.has(name))).toEqual([]);
    expect(setOff.size).toBeGreaterThan(45);
    const named = new Set<string>([...Object.keys(FORMS), ...NO_FORMS]);
    expect([...setOff].filter((name) => !named.has(name) && !READING.test(name)).toSorted()).toEqual([]);
    expect([...named].filter((name) => READING.test(name) || !HANDLERS.has(name))).toEqual([]);
  });

  it.each(Object.entries(FORMS))('%s says how far it has come: %j', (_, [file, says]) => {
    const text = source(file);
    const [kind, rest = ''] = says.split(':');
    if (kind === 'list') {
      expect(text).toMatch(/reload|refreshWorklist/);
      return;
    }
    if (kind === 'opens-chart') {
      expect(text).toContain('navigate(`/doctor/patients/');
      return;
    }
    if (kind === 'page') {
      expect(text).toContain("navigate('/account/application'");
      expect(source(rest)).toContain("'account.application.lead'");
      return;
    }
    if (kind === 'node' || kind === 'here') {
      expect(text.replaceAll(/titleAndText\('([^']+)'/g, "t('$1.text'")).toContain(`t('${rest}'`);
      for (const tag of ['en', 'ar'] as const) {
        const message = messageOf(rest, tag);
        expect(message, `${rest} in ${tag}`).toBeTypeOf('string');
        expect(message, `${rest} in ${tag}`).not.toMatch(CLAIM);
      }
      return;
    }
    expect(text).toMatch(/<(?:CommitStatus|CommitNotice)\s[^>]*height=\{/);
    if (says === 'stored') expect(text).toMatch(/<CommitStatus\s[^>]*stored=\{[^>]*total=\{/);
  });

  it('would be found out: words that speak of an agreement are known in both languages', async () => {
    for (const tag of ['en', 'ar'] as const) {
      expect(messageOf('design.proof.details', tag)).toMatch(CLAIM);
      expect(messageOf('design.commit.details', tag)).toMatch(CLAIM);
    }
  });
});
