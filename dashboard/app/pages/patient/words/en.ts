import { words as homeWords } from './en-home.ts';
import { importWords } from './en-import.ts';
import { messageWords } from '../../contact/words/en.ts';
import { recordWords } from '../../record/words/en.ts';
import { sharingWords } from './en-sharing.ts';

export const words = { ...homeWords, ...recordWords, ...importWords, ...sharingWords, ...messageWords };
