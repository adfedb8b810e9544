import { t } from '../i18n/translate.ts';
import { NOTIFY, waitingCount } from './tasks.ts';

/** Whether this browser may say so while the person looks elsewhere. */
export const isNotifying = (): boolean =>
  'Notification' in window && Notification.permission === 'granted' && localStorage.getItem(NOTIFY) === 'on';

export async function chooseNotifying(isOn: boolean): Promise<boolean> {
  localStorage.setItem(NOTIFY, isOn ? 'on' : 'off');
  if (isOn && Notification.permission === 'default') await Notification.requestPermission();
  return isNotifying();
}

/** Says that there is something, never what or of whom: others may see the screen. */
export function notify(): void {
  if (!isNotifying() || !document.hidden) return;
  // One for all tabs.
  const words = { body: t('shell.waiting', { count: waitingCount() }), tag: NOTIFY };
  try {
    new Notification(t('shell.name'), words).addEventListener('click', () => window.focus());
  } catch {
    // Some phones leave it to the service worker.
    void navigator.serviceWorker.ready.then((worker) => worker.showNotification(t('shell.name'), words));
  }
}
