import { useState } from 'preact/hooks';
import { Button, Panel } from '../../design/index.ts';
import { notificationsEnabled, setNotificationsEnabled } from '../../state/notifications.ts';
import { t } from '../../i18n/translate.ts';

/** The setting for browser notifications. Permission is requested only when the user presses the button. */
export function BrowserNotifications() {
  const [isOn, setOn] = useState(notificationsEnabled);
  const [isDenied, setDenied] = useState(false);
  if (!('Notification' in window)) return null;
  const choose = async (): Promise<void> => {
    const now = await setNotificationsEnabled(!isOn);
    setDenied(!isOn && !now);
    setOn(now);
  };
  return (
    <Panel title={t('account.notify')}>
      <p>{t(isOn ? 'account.notify.on' : 'account.notify.off')}</p>
      {isDenied ? <p role="status">{t('account.notify.denied')}</p> : null}
      <div class="actions">
        <Button kind="secondary" onClick={() => void choose()}>
          {t(isOn ? 'account.notify.stop' : 'account.notify.start')}
        </Button>
      </div>
    </Panel>
  );
}
