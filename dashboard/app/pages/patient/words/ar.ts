import { addWords } from './ar-add.ts';
import { words as homeWords } from './ar-home.ts';
import { importWords } from './ar-import.ts';
import { sharingWords } from './ar-sharing.ts';

export const words = { ...homeWords, ...addWords, ...importWords, ...sharingWords };
