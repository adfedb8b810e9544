import type { JsonObject } from '../../resource.ts';
import type { ImportForm } from '../questions.ts';
import type { StatedPerson } from '../stated-person.ts';
import type { EqualReadings } from './equal-readings.ts';
import type { TableHints } from './header-row.ts';
import type { StepSourceByDay } from './step-deduplication.ts';
import type { TablePeople } from './table-people.ts';
import type { TableSurvey } from './table-survey.ts';

export interface TableImportOptions extends Omit<TableHints, 'caption'> {
  readonly subject: string;
  /** Shared by all files that are imported together. */
  readonly stepDays?: StepSourceByDay;
  /** Shared by the tables of one file. @internal */
  readonly tablePeople?: TablePeople;
  /** Collects the file's tables and questions. @internal */
  readonly form?: Pick<ImportForm, 'show' | 'ask' | 'stated'> | undefined;
  /** Loads the Patients that identify the record's owner, so that her own name as a title raises no question. @internal */
  readonly knownOf?: () => Promise<readonly JsonObject[]>;
  /** Shared by the tables of one file. @internal */
  readonly equalReadings?: EqualReadings;
  /** Set during the first pass, which makes no records. @internal */
  readonly surveying?: TableSurvey;
  /** The findings of the first pass over this table. @internal */
  readonly survey?: TableSurvey | undefined;
  /** The members of a JSON file around its lists. @internal */
  readonly members?: readonly string[];
  /** The details on the workbook's cover sheet. @internal */
  readonly cover?: StatedPerson | undefined;
}
