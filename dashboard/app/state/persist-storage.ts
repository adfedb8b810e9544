let isAsked = false;

/**
 * Asks the browser once not to clear what lies here when its disk is full. Some ask the person: so only who has something here
 * that is nowhere else, as a form that was not sent, is asked.
 */
export function requestPersistentStorage(): void {
  const storage = navigator.storage as StorageManager | undefined;
  if (isAsked || storage === undefined) return;
  isAsked = true;
  void storage.persist().catch(() => undefined);
}
