import { createContext } from 'preact';

/** False within a visited tab that is now hidden. */
export const TabShown = createContext(true);
