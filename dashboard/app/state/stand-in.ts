/** What the first load knows of stand-ins. Everything that it shows about them loads on first use. */
import { effect, signal } from '@preact/signals';
import { withDeferredTexts } from '../i18n/translate.ts';
import type * as Notices from '../pages/stand-in/notices.tsx';
import { WORK_FRAGMENT } from '../worker/browser-store/database.ts';
import { connectionState, networkStatus } from './network.ts';
import { lastPerson } from './session.ts';
import { openingFragment, STAND_IN } from './stand-in-memory.ts';

export const standInNotices = signal<typeof Notices | undefined>(undefined);

/** Remembers the stand-in, and loads the notices when there may be one to show. */
export function watchStandIn(): void {
  openingFragment.value = location.hash;
  effect(() => {
    const status = networkStatus.value;
    if (status?.standIn?.url) localStorage.setItem(STAND_IN, JSON.stringify(status.standIn));
    // A node that has just started does not know the address yet.
    else if (status && !/^(starting|silent)$/.test(status.standIn?.fault ?? ''))
      localStorage.removeItem(STAND_IN);
    // Staff load the notices in good time, because a browser may have no service worker.
    const isAway = connectionState.value === 'lost' || status?.condition === 'stopped';
    const mayLeave =
      (isAway || (lastPerson.value?.role ?? 'patient') !== 'patient') && localStorage.getItem(STAND_IN);
    if (mayLeave || status?.standsInFor?.length || openingFragment.value.startsWith(WORK_FRAGMENT))
      withDeferredTexts(import('../pages/stand-in/notices.tsx')).then(
        (notices) => (standInNotices.value = notices),
        () => undefined,
      );
  });
}
