/** The drafts that every page names. They are read from the store each time, so a notice cannot outlive its draft. */
import { draftSlot, toHex, type DraftKeys } from '#crypto';
import { lastSeenIdentities, listedName } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { keysOf, openDrafts, type DraftLabel, type FormDraft } from './drafts.ts';
import { CARDS_FORM, startLastDay, updateKeptCards, type KeptCard } from './kept-cards.ts';

/** A draft of an earlier release has no title, and no form or path either unless its form is recognised. */
export interface NamedDraft extends FormDraft, DraftLabel {
  form: string;
  /** Set for a card that the desk has not handed over. */
  card?: { expiresAtMs: number | undefined };
}

/** Call this only to show the result, because it starts the last day of old cards. Oldest first. */
export async function listNamedDrafts(context: WorkerContext): Promise<NamedDraft[]> {
  const keys = keysOf(context);
  const { client, person } = context.signedIn();
  const seen = lastSeenIdentities(client);
  const cards = toHex(draftSlot(keys, CARDS_FORM));
  // Unfinished uploads have a notice of their own.
  const uploads = toHex(draftSlot(keys, 'uploads'));
  const drafts = await openDrafts(keys);
  const named: NamedDraft[] = [];
  for (const { slot, label, ...draft } of drafts) {
    if (slot === cards || slot === uploads || label === null) continue;
    const known = label ?? recognise(keys, slot, person.role, [...seen.keys()]);
    named.push({ ...draft, ...known, name: seen.get(known.patient)?.name || known.name });
  }
  if (drafts.some(({ slot }) => slot === cards))
    named.push(...(await updateKeptCards(keys, (kept) => kept.map(startLastDay))).cards.map(nameCard));
  return named.toSorted((a, b) => a.savedAtMs - b.savedAtMs);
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
  const found = candidates.find(({ form }) => toHex(draftSlot(keys, form)) === slot) ?? UNKNOWN;
  searches.set(slot, { patients: patients.length, found });
  return found;
}

function chartPath(role: string, patient: string): string {
  if (role !== 'patient') return `/doctor/patients/${patient}`;
  return patient === '' ? '/patient/records' : `/patient/wards/${patient}/records`;
}
