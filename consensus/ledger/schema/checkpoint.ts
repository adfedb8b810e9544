/** A chart's checkpoint: a sealed table of contents that saves readers from loading the whole history. */
import { idShape, linkShape } from '../shape.ts';
import { at } from './entry.ts';
import { countShape, heightShape, SMALL, timeShape, type Id } from './field.ts';
import { itsPatient, kind } from './kind.ts';
import { RULES } from './rule-versions.ts';

export const CHECKPOINT_KINDS = {
  'checkpoint.set': kind({
    by: ['patient', 'doctor', 'staff'],
    since: RULES.checkpoints,
    shownAs: 'emergency.confirm',
    /** `erasures` is the count in the chart head at the time when the author read the chart. */
    body: { patient: idShape, kitSerial: countShape, erasures: countShape, block: linkShape },
    about: itsPatient,
  }),
};

export const CHECKPOINT_STATE = {
  /** The newest `checkpoint.set`; an erasure removes it. */
  checkpoint: at<[patient: Id]>('checkpoint', 1).holds(SMALL, {
    author: idShape,
    kitSerial: countShape,
    block: linkShape,
    /** Number of records that people had written when the checkpoint was set. */
    byPeople: countShape,
    height: heightShape,
    timeMs: timeShape,
  }),
  /**
   * Number of records that people and devices have written for a patient. Absent until the first anchor under
   * version 5.
   */
  recordCounts: at<[patient: Id]>('record-counts', 1).holds(32, {
    byPeople: countShape,
    byDevices: countShape,
  }),
};
export const readCheckpoint = CHECKPOINT_STATE.checkpoint.read;
export const readRecordCounts = CHECKPOINT_STATE.recordCounts.read;
