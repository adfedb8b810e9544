import { t } from '../i18n/translate.ts';
import { NOTIFY_STORAGE_KEY, totalTaskCount } from './tasks.ts';

/** Whether this browser may show notifications while the page is hidden. */
export const notificationsEnabled = (): boolean =>
  'Notification' in window &&
  Notification.permission === 'granted' &&
  localStorage.getItem(NOTIFY_STORAGE_KEY) === 'on';

export async function setNotificationsEnabled(isOn: boolean): Promise<boolean> {
  localStorage.setItem(NOTIFY_STORAGE_KEY, isOn ? 'on' : 'off');
  if (isOn && Notification.permission === 'default') await Notification.requestPermission();
  return notificationsEnabled();
}

/** The text never names a patient or a value, because others may see the screen. */
export function showNotification(body = t('shell.waiting', { count: totalTaskCount() })): void {
  if (!notificationsEnabled() || (!document.hidden && document.hasFocus())) return;
  // The tag merges the notifications of all tabs. Without `renotify`, a new one would replace the last silently.
  const words = { body, tag: NOTIFY_STORAGE_KEY, renotify: true };
  try {
    new Notification(t('shell.name'), words).addEventListener('click', () => window.focus());
  } catch {
    // Some phones allow notifications only from a service worker.
    void navigator.serviceWorker.ready.then((worker) => worker.showNotification(t('shell.name'), words));
  }
}
