import { t } from '../i18n/translate.ts';
import { NOTIFY_STORAGE_KEY, totalTaskCount } from './tasks.ts';

/** Whether this browser may say so while the person looks elsewhere. */
export const notificationsEnabled = (): boolean =>
  'Notification' in window &&
  Notification.permission === 'granted' &&
  localStorage.getItem(NOTIFY_STORAGE_KEY) === 'on';

export async function setNotificationsEnabled(isOn: boolean): Promise<boolean> {
  localStorage.setItem(NOTIFY_STORAGE_KEY, isOn ? 'on' : 'off');
  if (isOn && Notification.permission === 'default') await Notification.requestPermission();
  return notificationsEnabled();
}

/** Says that there is something, never what or of whom: others may see the screen. */
export function showNotification(): void {
  if (!notificationsEnabled() || !document.hidden) return;
  // One for all tabs.
  const words = { body: t('shell.waiting', { count: totalTaskCount() }), tag: NOTIFY_STORAGE_KEY };
  try {
    new Notification(t('shell.name'), words).addEventListener('click', () => window.focus());
  } catch {
    // Some phones leave it to the service worker.
    void navigator.serviceWorker.ready.then((worker) => worker.showNotification(t('shell.name'), words));
  }
}
