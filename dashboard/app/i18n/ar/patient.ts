import { addWords } from './patient-add.ts';
import { words as homeWords } from './patient-home.ts';
import { importWords } from './patient-import.ts';
import { sharingWords } from './patient-sharing.ts';

export const words = { ...homeWords, ...addWords, ...importWords, ...sharingWords };
