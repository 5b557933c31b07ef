export { formatFacts } from '../../core/guard/installed-facts.ts';
