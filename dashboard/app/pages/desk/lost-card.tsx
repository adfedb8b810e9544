import { useState } from 'preact/hooks';
import { Button, FocusOnMount, Literal, PageLayout } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { personNameText } from '../common/name-text.ts';
import { PatientPicker } from '../doctor/patient-picker.tsx';
import { Registration } from './registration.tsx';

/** Lets desk staff find a patient and cancel a lost card without opening the record. */
export function Page() {
  const [found, setFound] = useState<{ id: string; name: string }>();
  return (
    <PageLayout title={t('desk.lost.title')} lead={t('desk.lost.lead')}>
      {found === undefined ? (
        <>
          <PatientPicker
            patient=""
            onChange={(id, name) => setFound(id === '' ? undefined : { id, name: personNameText(name, id) })}
          />
          <p class="soft">{t('desk.lost.hint')}</p>
        </>
      ) : (
        <>
          <FocusOnMount>
            <h2>
              <Literal>{found.name}</Literal>
            </h2>
          </FocusOnMount>
          <Registration patient={found.id} name={found.name} />
          <div class="actions">
            <Button kind="quiet" onClick={() => setFound(undefined)}>
              {t('desk.lost.another')}
            </Button>
          </div>
        </>
      )}
    </PageLayout>
  );
}
