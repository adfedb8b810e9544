/** Spellings of CDA, after the examples of C-CDA 2.1. */
import { variants, type Spellings } from '../wording.ts';
import type { CdaDraft } from '../writers/cda.ts';

export const CDA: Spellings<CdaDraft> = {
  ...variants('shape', { list: 'list', paragraph: 'paragraph' } as const, (shape) => ({
    apply: (draft: CdaDraft) => (draft.shape = shape),
  })),
  'section:uncoded': { apply: ({ section }) => (section.code = undefined) },
  'section:capitals': { apply: ({ section }) => (section.title = section.title.toUpperCase()) },
  'section:long-title': {
    kinds: ['allergy'],
    apply: ({ section }) => (section.title = 'Allergies, Adverse Reactions, Alerts'),
  },
  ...variants(
    'section',
    {
      'discharge-medicines': ['medicine', '10183-2', 'Hospital Discharge Medications'],
      'discharge-diagnosis': ['condition', '11535-2', 'Hospital Discharge Diagnosis'],
      'active-problems': ['condition', '11450-4', 'Active Problems'],
      'problem-list': ['condition', '11450-4', 'Problem List'],
      'reactions-first': ['allergy', '48765-2', 'ADVERSE REACTIONS, ALERTS, ALLERGIES'],
    } as const,
    ([kind, code, title]) => ({
      kinds: [kind],
      apply: (draft: CdaDraft) => (draft.section = { code, title }),
    }),
  ),
  'columns:details': {
    kinds: ['allergy', 'medicine', 'condition'],
    apply: (draft, { name }) => {
      const details = draft.columns.slice(1).map(([heading, cell]) => `${heading}: ${cell}`);
      draft.columns = [
        ['Name', name],
        ['Dates', ''],
        ['Details', details.join(' ')],
      ];
    },
  },
  'columns:code-in-name': {
    kinds: ['allergy', 'medicine', 'condition'],
    apply: ({ columns }, { code }) => (columns[0]![1] += `, [${code}]`),
  },
  'columns:grouped': {
    kinds: ['allergy', 'medicine', 'condition'],
    apply: ({ columns }, { code, name }) =>
      columns.splice(0, 1, ['Group Description', name], ['Code', code], ['Code Description', name]),
  },
  'columns:fill-instructions': {
    kinds: ['medicine'],
    apply: ({ columns }) => {
      columns[1]![0] = 'Directions';
      columns.push(['Indications', ''], ['Fill Instructions', 'Generic substitution allowed']);
    },
  },
  'columns:no-stop-date': {
    kinds: ['medicine'],
    when: ({ event }) => event === 'new',
    apply: ({ columns }) => columns.splice(-1, 1, ['Stop Date', 'Not Indicated'], ['Status', 'Ordered']),
  },
  'columns:not-available': {
    kinds: ['allergy', 'medicine', 'condition'],
    apply: ({ columns }) =>
      columns.push(['Note', 'Not available'], ['Organization Details', 'Not Available']),
  },
  'columns:date-first': {
    kinds: ['allergy', 'medicine', 'condition'],
    apply: ({ columns }, { timeMs }) =>
      columns.unshift(['Date', new Date(timeMs).toLocaleDateString('en-US', { timeZone: 'UTC' })]),
  },
  'columns:dated': {
    kinds: ['allergy', 'medicine', 'condition'],
    apply: ({ columns }, { timeMs }) =>
      columns.push(['Start Date', new Date(timeMs).toLocaleDateString('en-US', { timeZone: 'UTC' })]),
  },
  'columns:status-first': {
    kinds: ['allergy', 'medicine', 'condition'],
    apply: ({ columns }) =>
      columns.unshift(
        ...columns.splice(
          columns.findIndex(([heading]) => heading === 'Status'),
          1,
        ),
      ),
  },
  'entry:coded': {
    kinds: ['allergy'],
    when: ({ event }) => event === 'new',
    apply: (draft, { code, name }) =>
      (draft.entries = `<entry><act classCode="ACT" moodCode="EVN"><statusCode code="active"/><entryRelationship typeCode="SUBJ">
<observation classCode="OBS" moodCode="EVN"><code code="ASSERTION" codeSystem="2.16.840.1.113883.5.4"/>
<value xsi:type="CD" code="419199007" codeSystem="2.16.840.1.113883.6.96"/><participant typeCode="CSM"><participantRole classCode="MANU">
<playingEntity classCode="MMAT"><code code="${code}" codeSystem="2.16.840.1.113883.6.96" displayName="${name}"/></playingEntity>
</participantRole></participant></observation></entryRelationship></act></entry>`),
  },
};
