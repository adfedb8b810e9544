import '../common/link-cards.css';
import { useState } from 'preact/hooks';
import { CopyCode, QrCode } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/**
 * Takes the number of an account to the device of somebody who lost it with everything else. After the `#` it is in no log of
 * a server, and it opens nothing.
 */
export function RecoveryLink({ id }: { id: string }) {
  const [isOpen, setOpen] = useState(false);
  const link = `${location.origin}/recover/clinic#${id}`;
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t('administrator.lost.title')}</summary>
      <div class="stack">
        <ol class="numbered">
          {(['one', 'two', 'three'] as const).map((step) => (
            <li key={step}>{t(`administrator.lost.${step}`)}</li>
          ))}
        </ol>
        {isOpen ? <QrCode text={link} /> : null}
        <CopyCode code={link} label={t('administrator.lost.link')} />
        <p>
          <a href="/administrator/recovery">{t('administrator.recovery.title')}</a>
        </p>
      </div>
    </details>
  );
}
