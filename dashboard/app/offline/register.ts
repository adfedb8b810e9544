import { trustedScriptUrl } from '../trusted-types.ts';

/** The script is served from the root, so that its scope covers every page. */
const SERVICE_WORKER = '/service-worker.js';

/** Registers the service worker that caches the app for offline use. The app also works without it. */
export function registerServiceWorker(): void {
  if (!('serviceWorker' in navigator)) return;
  const register = (): void => {
    const url = trustedScriptUrl(SERVICE_WORKER) as unknown as URL;
    // Always check the node for a newer version, bypassing HTTP caches.
    navigator.serviceWorker.register(url, { updateViaCache: 'none' }).catch(() => undefined);
  };
  // Register after the page has loaded, so that precaching does not delay it.
  if (document.readyState === 'complete') register();
  else window.addEventListener('load', register, { once: true });
}
