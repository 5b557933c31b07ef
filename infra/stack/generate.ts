/** `npm run template`: writes template.yaml. */
import { writeFileSync } from 'node:fs';
import { renderTemplate } from './template.ts';

writeFileSync(new URL('../../template.yaml', import.meta.url), renderTemplate());
