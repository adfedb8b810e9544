import { useState } from 'preact/hooks';
import { Button, Dialog } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { OnCommitted } from '../../state/use-confirmation.ts';
import type { RecoveryRow } from '../../worker/administrator/recovery.ts';
import { CardForm } from './card-form.tsx';

/** An administrator scans the patient's card, which consents to her claim. */
export function ClaimConsent({
  claim: { person, key, fingerprint },
  onDone,
}: {
  claim: Pick<RecoveryRow, 'person' | 'key' | 'fingerprint'>;
  onDone: OnCommitted;
}) {
  const [isOpen, setOpen] = useState(false);
  const title = `${t('desk.consent')}: ${person.name}`;
  return (
    <>
      <Button label={title} onClick={() => setOpen(true)}>
        {t('desk.consent')}
      </Button>
      {isOpen ? (
        <Dialog isOpen title={title} closeLabel={t('design.cancel')} onClose={() => setOpen(false)}>
          <p>{t('desk.consent.text', { letters: fingerprint })}</p>
          <CardForm
            action={t('desk.consent.action')}
            call="desk.consent"
            input={(card) => ({ patient: person.id, key, card })}
            onDone={onDone}
          />
        </Dialog>
      ) : null}
    </>
  );
}
