let isAsked = false;

/**
 * Asks the browser, once, not to evict this site's storage. Some browsers prompt the user, so call it only
 * when there is data that exists nowhere else, such as an unsent form.
 */
export function requestPersistentStorage(): void {
  const storage = navigator.storage as StorageManager | undefined;
  if (isAsked || storage === undefined) return;
  isAsked = true;
  void storage.persist().catch(() => undefined);
}
