/** Entries whose filing has changed, and shares as the form gives them. */
import {
  presetScope,
  toShareInput,
  type ShareValues,
} from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { openScene, potassium, wordsIn } from '../withholding/scene.ts';

export const LONG_AGO = '2014-03-10T09:00:00Z';

export const directive = (more: object = {}) => ({
  resourceType: 'Consent',
  id: 'd',
  status: 'active',
  scope: { coding: [{ code: 'adr' }] },
  category: [{ text: 'Do not resuscitate zqdnr' }],
  ...more,
});

export const unclassified = (more: object = {}) => potassium({ id: 'k', category: undefined, ...more });

export const binary = (id: string) => ({
  resourceType: 'Binary',
  id,
  contentType: 'text/plain',
  data: btoa(`zq${id}`),
});

export const letter = (file: string, date: string, more: object = {}) => ({
  resourceType: 'DocumentReference',
  id: `${file}-${date.slice(0, 10)}`,
  status: 'current',
  date,
  content: [{ attachment: { url: `Binary/${file}` } }],
  ...more,
});

export const drug = (id: string) => ({ resourceType: 'Medication', id, code: { text: `zq${id}` } });

export const prescription = (name: string, status: string, authoredOn = LONG_AGO) => ({
  resourceType: 'MedicationRequest',
  id: `${name}-${status}-${authoredOn.slice(0, 10)}`,
  status,
  intent: 'order',
  authoredOn,
  medicationReference: { reference: `Medication/${name}` },
});

export const firstScreen = async (chart): Promise<string> =>
  wordsIn((await chart.keyInformation()).sections.map(({ lines }) => lines));

export async function openFilingScene(rules?: number) {
  const scene = await openScene(rules);
  const { world, patient, own } = scene;
  return {
    ...scene,
    /** The chart as this person's program of release 0.4.0 has it. */
    released: async (name: string) => (await releasedClient('0.4.0', world, name)).chart({ patient }),
    /** Gives the default share with these changes, and returns the delegate's chart. */
    async give(changes: Partial<ShareValues> = {}, issuer = own) {
      const form = { delegate: '', message: '', ...presetScope('opinion', world.now), ...changes };
      const { message: _, ...input } = toShareInput(form, undefined, world.now);
      const delegate = await world.as(form.purpose === 'TREAT' ? 'bob' : 'rosa');
      const { grant } = await issuer.share({ ...input, delegate: delegate.keys.id });
      return delegate.chart({ grant });
    },
  };
}
