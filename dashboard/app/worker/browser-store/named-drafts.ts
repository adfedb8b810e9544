/** The drafts that every page names. They are read from the store each time, so a notice cannot outlive its draft. */
import { draftKeys, draftSlot, sha256, toHex, utf8, type DraftKeys } from '#crypto';
import { lastSeenIdentities, listedName } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import {
  dropDraft,
  keysOf,
  openDrafts,
  putDraft,
  sealDraftRow,
  type DraftLabel,
  type FormDraft,
  type OpenedDraft,
} from './drafts.ts';
import {
  CARDS_FORM,
  cardsIn,
  distinctCards,
  startLastDay,
  updateKeptCards,
  type KeptCard,
} from './kept-cards.ts';

/** A draft of an earlier release has no title, and no form or path either unless its form is recognised. */
export interface NamedDraft extends FormDraft, DraftLabel {
  form: string;
  /** Set for a card that the desk has not handed over. */
  card?: { expiresAtMs: number | undefined };
}

/** Cards are named one by one, and unfinished uploads have a notice of their own. */
const UNNAMED_FORMS = [CARDS_FORM, 'uploads'];

/** What the notice says about a row; undefined if it leaves the row out. */
type Describe = (keys: DraftKeys, row: Pick<OpenedDraft, 'slot' | 'label'>) => typeof UNKNOWN | undefined;

const isSlotOf = (keys: DraftKeys, form: string, slot: string): boolean =>
  toHex(draftSlot(keys, form)) === slot;

/** Call this only to show the result, because it starts the last day of old cards. Oldest first. */
export async function listNamedDrafts(context: WorkerContext): Promise<NamedDraft[]> {
  const keys = keysOf(context);
  const { client, person } = context.signedIn();
  const seen = lastSeenIdentities(client);
  const describe: Describe = (under, { slot, label }) =>
    label === null || UNNAMED_FORMS.some((form) => isSlotOf(under, form, slot))
      ? undefined
      : (label ?? recognise(under, slot, person.role, [...seen.keys()]));
  for (const former of (client.keys.former ?? []).map(({ root, id }) => draftKeys(root, id)))
    await resealDrafts(former, keys, describe);
  const drafts = await openDrafts(keys);
  const named: NamedDraft[] = [];
  for (const { slot, label, ...draft } of drafts) {
    const known = describe(keys, { slot, label });
    if (known === undefined) continue;
    named.push({ ...draft, ...known, name: seen.get(known.patient)?.name || known.name });
  }
  if (drafts.some(({ slot }) => isSlotOf(keys, CARDS_FORM, slot))) {
    await import('../desk/kept-enrolments.ts').then(
      ({ listKeptEnrolments }) => listKeptEnrolments(context),
      () => undefined,
    );
    named.push(...(await updateKeptCards(keys, (kept) => kept.map(startLastDay))).cards.map(nameCard));
  }
  return named.toSorted((a, b) => a.savedAtMs - b.savedAtMs);
}

/** Moves clinical drafts and cards from former keys to the present ones, and deletes the other drafts. */
async function resealDrafts(former: DraftKeys, keys: DraftKeys, describe: Describe): Promise<void> {
  for (const draft of await openDrafts(former)) {
    const form = describe(former, draft)?.form;
    let isMoved = true;
    if (isSlotOf(former, CARDS_FORM, draft.slot)) {
      const cards = cardsIn(draft);
      ({ isKept: isMoved } = await updateKeptCards(keys, (kept) => distinctCards([...cards, ...kept])));
    } else if (form !== undefined) {
      // Tabs that move a draft at the same time must agree on its new id.
      const id = toHex(sha256(utf8(draft.id))).slice(0, 32);
      isMoved = await putDraft({ ...sealDraftRow(keys, form, { ...draft, id }), savedAtMs: draft.savedAtMs });
    }
    if (isMoved) await dropDraft(draft.id);
  }
}

const UNKNOWN = { form: '', title: '', path: '', patient: '', name: '' };

const nameCard = ({ profile, startedAtMs, expiresAtMs }: KeptCard): NamedDraft => ({
  ...UNKNOWN,
  id: `card ${startedAtMs}`,
  values: {},
  savedAtMs: startedAtMs,
  path: '/doctor/enrol',
  name: listedName(profile),
  card: { expiresAtMs },
});

/** The usual forms of 0.9.0 for one patient: the name of each draft, and its address from the chart's. */
const earlierForms = (patient: string): [form: string, address: string][] => [
  [`note:${patient}`, '?form=note'],
  [patient === '' ? 'reading' : `reading:${patient}`, '?form=reading'],
  [`entry:${patient}:result`, '?form=result'],
  [`entry:${patient}:vaccination`, '?form=vaccination'],
  [`entry:${patient}::drug`, '?form=drug'],
  [`entry:${patient}::allergy`, '?form=allergy'],
  [`entry:${patient}::condition`, '?form=condition'],
  [`referral:${patient}`, '?form=referral'],
];

/** By slot, what a search has found, and among how many patients. A slot belongs to one person. */
const searches = new Map<string, { patients: number; found: typeof UNKNOWN }>();

/** A slot does not reveal its form, so this tries the usual forms of the patients whom this visit has seen. */
function recognise(keys: DraftKeys, slot: string, role: string, patients: readonly string[]): typeof UNKNOWN {
  const last = searches.get(slot);
  if (last && (last.found !== UNKNOWN || last.patients === patients.length)) return last.found;
  const candidates = ['', ...patients].flatMap((patient) =>
    earlierForms(patient).map(([form, address]) => ({
      ...UNKNOWN,
      form,
      patient,
      path: chartPath(role, patient) + address,
    })),
  );
  const found = candidates.find(({ form }) => isSlotOf(keys, form, slot)) ?? UNKNOWN;
  searches.set(slot, { patients: patients.length, found });
  return found;
}

function chartPath(role: string, patient: string): string {
  if (role !== 'patient') return `/doctor/patients/${patient}`;
  return patient === '' ? '/patient/records' : `/patient/wards/${patient}/records`;
}
