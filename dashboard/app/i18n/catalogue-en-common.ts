import administrator from './en/administrator.json' with { type: 'json' };
import auditor from './en/auditor.json' with { type: 'json' };
import clinical from './en/clinical.json' with { type: 'json' };
import common from './en/common.json' with { type: 'json' };
import doctor from './en/doctor.json' with { type: 'json' };
import errors from './en/errors.json' with { type: 'json' };
import firstPages from './en/first-pages.json' with { type: 'json' };
import openid from './en/openid.json' with { type: 'json' };
import proposals from './en/proposals.json' with { type: 'json' };
import researcher from './en/researcher.json' with { type: 'json' };
import urgent from './en/urgent.json' with { type: 'json' };

/** The English texts that any page may show, including the titles of all routes. */
export const commonTexts = {
  ...administrator,
  ...auditor,
  ...clinical,
  ...common,
  ...doctor,
  ...errors,
  ...firstPages,
  ...openid,
  ...proposals,
  ...researcher,
  ...urgent,
};
