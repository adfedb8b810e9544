/** The guides in `docs/` that Help shows. The build renders each of them into a script of its own. */
export const GUIDES = ['patients', 'clinicians', 'desk', 'administrators', 'researchers', 'account'] as const;
export type GuideName = (typeof GUIDES)[number];

/** Text or an element. The pages may not parse HTML, so a guide arrives as a tree. */
export type GuideNode = string | [tag: string, attributes: Record<string, string>, ...children: GuideNode[]];

export interface Guide {
  title: string;
  sections: { id: string; title: string }[];
  body: GuideNode[];
}

export const guidePath = (name: string, section?: string): string =>
  `/help?guide=${name}${section === undefined ? '' : `&section=${section}`}`;
