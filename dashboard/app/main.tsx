import './design/styles/tokens.css';
import './design/styles/base.css';
import './design/styles/forms.css';
import './design/styles/components.css';
import './shell/shell.css';
import { render } from 'preact';
import { registerServiceWorker } from './offline/register.ts';
import { interceptLinks } from './router/location.ts';
import { resumeAndPersistSession } from './state/resume-session.ts';
import { Shell } from './shell/shell.tsx';
import { chooseLanguage, initLanguage } from './i18n/translate.ts';

const root = document.getElementById('app');
if (root === null) throw new Error('the page has no place for the app');
interceptLinks(document.documentElement);
// Avoid top-level await: a language chunk may import this module, which would deadlock.
void chooseLanguage(initLanguage())
  // If the texts do not load, the page starts in English and the saved preference stays.
  .catch(() => undefined)
  .then(() => {
    resumeAndPersistSession();
    root.replaceChildren();
    render(<Shell />, root);
    registerServiceWorker();
  });
