import { Link, Notice } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import type { ClaimStep } from '../../worker/desk/claim-step.ts';

/** Shows the next step to a patient who has claimed an account. */
export function ClaimNotice({ step }: { step: ClaimStep }) {
  if (step === null) return null;
  const isOpen = step === 'new-card' || step === 'no-card';
  const offer = step === 'no-card' ? 'desk.cancelled' : 'desk.offer';
  return (
    <Notice {...titleAndText(isOpen ? offer : 'desk.locked')}>
      <p>
        <Link to={isOpen ? '/patient/card' : '/patient/sealed'} kind={isOpen ? 'secondary' : 'primary'}>
          {t(isOpen ? 'desk.offer.action' : 'sealed.title')}
        </Link>
      </p>
    </Notice>
  );
}
