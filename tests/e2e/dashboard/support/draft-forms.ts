/** The forms that keep a draft and are not in the registry of chart forms, and how a test reaches each. */
import type { Page } from 'playwright-core';
import { uiText } from './ui-text.ts';

/** Hex ids from the test's network. */
export interface FormIds {
  patient: string;
  doctor: string;
  /** A share from the doctor to the colleague. */
  grant: string;
  requestToPatient: string;
}

export interface FormVisit {
  who: 'patient' | 'doctor' | 'colleague' | 'researcher';
  path: string;
  /** Brings the form into view on its page. */
  reveal?: (page: Page) => Promise<void>;
  /** Fields that choose which draft is shown, or that hold a secret. */
  skip?: readonly string[];
  /** Texts for fields that must be valid. */
  texts?: Readonly<Record<string, string>>;
  /** The number of questions in a wizard. */
  steps?: number;
}

/**
 * The forms, keyed by source file in `dashboard/app/pages/`. `drafts.vite.test.ts` fails when a form is
 * missing here.
 */
export const PAGE_FORMS: Readonly<Record<string, (ids: FormIds) => FormVisit>> = {
  'alerts/comment-dialog.tsx': () => ({
    who: 'doctor',
    path: '/doctor',
    async reveal(page) {
      for (const key of ['urgent.review.show', 'urgent.comment'] as const)
        await page.getByRole('button', { name: uiText(key) }).click();
    },
  }),
  'common/confirm-dialog.tsx': () => ({
    who: 'doctor',
    path: '/doctor/requests',
    reveal: (page) =>
      page
        .getByRole('button', { name: uiText('sharing.request.refuse') })
        .first()
        .click(),
  }),
  'doctor/cover.tsx': () => ({ who: 'doctor', path: '/doctor/cover' }),
  'doctor/emergency-form.tsx': ({ patient }) => ({
    who: 'colleague',
    path: `/doctor/emergency?patient=${patient}`,
    skip: ['patient'],
  }),
  'doctor/new-request.tsx': ({ patient }) => ({
    who: 'colleague',
    path: `/doctor/requests/new?patient=${patient}`,
  }),
  'messaging/consult.tsx': ({ grant }) => ({
    who: 'colleague',
    path: `/doctor/shared/${grant}`,
    reveal: (page) => page.locator('#tab-advice').click(),
  }),
  'messaging/message-form.tsx': ({ doctor }) => ({ who: 'patient', path: `/patient/messages/${doctor}` }),
  'patient/request.tsx': ({ requestToPatient }) => ({
    who: 'patient',
    path: `/patient/requests/${requestToPatient}`,
  }),
  'researcher/new-request.tsx': ({ patient }) => ({
    who: 'researcher',
    path: '/researcher/ask',
    texts: { protocol: 'PHR-2026-001', cards: patient, until: `${new Date().getFullYear() + 2}-06-01` },
    steps: 3,
  }),
  'sharing/lengthen-button.tsx': () => ({
    who: 'doctor',
    path: '/doctor/delegations',
    reveal: (page) => page.getByRole('button', { name: uiText('sharing.lengthen') }).click(),
  }),
  'sharing/share-form.tsx': () => ({ who: 'patient', path: '/patient/sharing/new' }),
};
