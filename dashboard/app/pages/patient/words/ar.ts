import { words as homeWords } from './ar-home.ts';
import { importWords } from './ar-import.ts';
import { messageWords } from '../../contact/words/ar.ts';
import { recordWords } from '../../record/words/ar.ts';
import { sharingWords } from './ar-sharing.ts';

export const words = { ...homeWords, ...recordWords, ...importWords, ...sharingWords, ...messageWords };
