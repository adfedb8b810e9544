import { addWords } from './en-add.ts';
import { words as homeWords } from './en-home.ts';
import { importWords } from './en-import.ts';
import { sharingWords } from './en-sharing.ts';

export const words = { ...homeWords, ...addWords, ...importWords, ...sharingWords };
