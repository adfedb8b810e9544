/** The drafts of this tab's user. */
import { computed, effect } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../worker/rpc/call.ts';
import { requestPersistentStorage } from './persist-storage.ts';
import { session } from './session.ts';
import { TabDrafts } from './tab-drafts.ts';
import { dismissWritesOf, takeRejection } from './unsaved-writes.ts';

/** The hex id of the person who is signed in. */
export const draftUser = computed(() =>
  session.value.kind === 'signed-in' ? session.value.person.id : undefined,
);

export const tabDrafts = new TabDrafts({
  call,
  locks: navigator.locks,
  user: () => draftUser.peek(),
  onStored: requestPersistentStorage,
  onDropped: dismissWritesOf,
  takeRejection,
});

effect(() => {
  void draftUser.value;
  tabDrafts.forget();
});

/** Calls `open` when the user follows the link to a draft of a form that its page does not show by itself. */
export function useWantedDraft(form: string, open: () => void): void {
  const isWanted = tabDrafts.wanted.value?.form === form;
  useEffect(() => void (isWanted && open()), [isWanted]);
}
