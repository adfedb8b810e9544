import { useEffect, useState } from 'preact/hooks';
import { Button, Dialog, Link, Literal, Notice, Time } from '../design/index.ts';
import { minuteText } from '../i18n/format.ts';
import { t } from '../i18n/translate.ts';
import { personNameText } from '../pages/common/name-text.ts';
import { CONFIRMATION, FIELD_LABELS, JSON_SUFFIX, mayBeSent, textsIn } from '../state/draft-encoding.ts';
import type { ShownDraft } from '../state/tab-drafts.ts';
import { tabDrafts } from '../state/unsaved-drafts.ts';
import { unsavedWrites } from '../state/unsaved-writes.ts';

/** Other tabs change the store too. */
const REFRESH_MS = 2_000;

/** Names the user's drafts whose forms are not open in this tab. */
export function DraftsNotice() {
  useEffect(watchDrafts, []);
  const [viewed, setViewed] = useState<string>();
  // The notice of an unconfirmed write names its draft already.
  const writes = new Set(unsavedWrites.value.map(({ draft }) => draft));
  const drafts = tabDrafts.unsaved.value.filter(({ id }) => !writes.has(id));
  if (drafts.length === 0) return null;
  const shown = drafts.find(({ id, isInOtherTab }) => id === viewed && !isInOtherTab);
  return (
    <div class="drafts-notice no-print">
      <Notice tone="wait" title={t('drafts.title')}>
        <ul>
          {drafts.map((draft) => (
            <li key={draft.id} class="unsaved-write">
              <Description {...draft} />
              {draft.isInOtherTab ? null : <Actions draft={draft} onView={() => setViewed(draft.id)} />}
            </li>
          ))}
        </ul>
      </Notice>
      {shown && <DraftDialog draft={shown} onClose={() => setViewed(undefined)} />}
    </div>
  );
}

function watchDrafts(): () => void {
  const refresh = (): void => void (document.hidden || tabDrafts.refresh());
  const timer = window.setInterval(refresh, REFRESH_MS);
  const warn = (event: Event): void => {
    if (tabDrafts.unsaved.peek().some(({ isUnkept }) => isUnkept)) event.preventDefault();
  };
  document.addEventListener('visibilitychange', refresh);
  window.addEventListener('beforeunload', warn);
  refresh();
  return () => {
    window.clearInterval(timer);
    document.removeEventListener('visibilitychange', refresh);
    window.removeEventListener('beforeunload', warn);
  };
}

/** Makes the next form of this draft open it, and not a newer one. */
export function wantDraft(id: string): void {
  const draft = tabDrafts.unsaved.peek().find((one) => one.id === id);
  tabDrafts.wanted.value = draft && { ...draft };
}

function headingOf({ patient, name, title, card }: ShownDraft): string {
  const what = card ? t('drafts.card') : title || t('drafts.untitled');
  return patient + name === '' ? what : `${personNameText(name, patient)} · ${what}`;
}

function stateOf({ isInOtherTab, isUnkept, values, card, path }: ShownDraft): string {
  if (isInOtherTab) return t('drafts.other-tab');
  if (card?.expiresAtMs !== undefined)
    return t('drafts.card.expires', { time: minuteText(card.expiresAtMs) });
  if (mayBeSent(values)) return t('drafts.sent');
  if (isUnkept) return t('drafts.unkept');
  return path === '' ? t('drafts.earlier') : '';
}

function Description(draft: ShownDraft) {
  const state = stateOf(draft);
  return (
    <p class="outbox-text">
      <strong>
        <Literal>{headingOf(draft)}</Literal>
      </strong>
      {' · '}
      <Time atMs={draft.savedAtMs} />
      {state && ` · ${state}`}
    </p>
  );
}

const Actions = ({ draft, onView }: { draft: ShownDraft; onView: () => void }) => (
  <div class="actions">
    {draft.path === '' ? null : (
      <Link to={draft.path} kind="secondary" onClick={() => wantDraft(draft.id)}>
        {t('drafts.open')}
      </Link>
    )}
    {draft.card ? null : (
      <Button kind="quiet" onClick={onView}>
        {t('drafts.view')}
      </Button>
    )}
  </div>
);

/** The texts that a person can read without their form, with their fields' labels where those are known: no ids or flags. */
function typedTexts(stored: ShownDraft['values']): { label: string | undefined; text: string }[] {
  const labels = JSON.parse(stored[FIELD_LABELS] ?? '{}') as Record<string, string>;
  return Object.entries(stored)
    .flatMap(([field, text]) => {
      if (!field.endsWith(JSON_SUFFIX))
        return field.includes(' ') || field === CONFIRMATION ? [] : textsIn(text, `/${field}`);
      // A text in a list, or deep in a group, is a choice unless it was typed.
      return textsIn(JSON.parse(text), `/${field.slice(0, -JSON_SUFFIX.length)}`).filter(
        ([path]) => path in labels || (text.startsWith('{') && path.split('/').length === 3),
      );
    })
    .filter(([, text]) => !/^(?:[\da-f]{64})?$/.test(text))
    .map(([path, text]) => ({ label: labels[path], text }));
}

/** Shows the text itself, because its form may be out of reach by now, as after a discharge. */
function DraftDialog({ draft, onClose }: { draft: ShownDraft; onClose: () => void }) {
  return (
    <Dialog isOpen title={headingOf(draft)} onClose={onClose} closeLabel={t('drafts.keep')}>
      {typedTexts(draft.values).map(({ label, text }, i) => (
        <p key={i} class="outbox-text">
          {label && <strong>{label}: </strong>}
          <Literal>{text}</Literal>
        </p>
      ))}
      <p class="soft">{t('drafts.discard.text')}</p>
      <Button kind="danger" onClick={() => void tabDrafts.discard(draft.id).then(onClose)}>
        {t('clinical.draft.discard')}
      </Button>
    </Dialog>
  );
}
