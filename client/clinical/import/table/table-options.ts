import type { JsonObject } from '../../resource.ts';
import type { ImportAnswers, ImportOptions } from '../import-item.ts';
import type { ImportForm } from '../questions.ts';
import type { StatedPerson } from '../stated-person.ts';
import type { EqualReadings } from './equal-readings.ts';
import type { StepSourceByDay } from './step-deduplication.ts';
import type { TablePeople } from './table-people.ts';
import type { TableSurvey } from './table-survey.ts';

export type TableImportOptions = ImportOptions &
  ImportAnswers & {
    readonly subject: string;
    /** The file name. */
    readonly name?: string;
    /** The name of the sheet or list. */
    readonly part?: string;
    /** Omitted for delimited text. */
    readonly source?: 'workbook' | 'json';
    /** The separator of delimited text. @internal */
    readonly separator?: string;
    readonly nowMs?: number;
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
    /** Set for the lists of an app that we know, whose columns need no explanation. @internal */
    readonly isKnownApp?: boolean;
    /** Set during the first pass, which makes no records. @internal */
    readonly surveying?: TableSurvey;
    /** The findings of the first pass over this table. @internal */
    readonly survey?: TableSurvey | undefined;
    /** The details on the workbook's cover sheet. @internal */
    readonly cover?: StatedPerson | undefined;
    /** Reads names and headings as releases up to 0.7.0 did; see `mayBeMisread`. @internal */
    readonly isEarlierReading?: boolean;
    /** Whether to read the remarks in headings as earlier releases did; see `hasMisreadRemark`. @internal */
    readonly hasEarlierSpecimens?: boolean;
  };
