import { dutySymbols } from '../../core/health/record.ts';
import { paint, type Color, type Style } from './style.ts';

/** The shapes differ too, for readers and terminals without colour. */
const dutyLooks: Readonly<Record<string, { readonly glyph: string; readonly color: Color }>> = {
  [dutySymbols.done]: { glyph: '▇', color: 'green' },
  [dutySymbols.partial]: { glyph: '▃', color: 'yellow' },
  [dutySymbols.missed]: { glyph: 'x', color: 'red' },
  [dutySymbols.chainWide]: { glyph: 'o', color: 'yellow' },
};

/** @param recent a string of `dutySymbols`. */
export const paintDuties = (recent: string, style: Style): string =>
  recent.replaceAll(/(.)\1*/gs, (run, symbol: string) => {
    const look = dutyLooks[symbol];
    if (!look) return '?'.repeat(run.length);
    return paint(style.unicode ? look.glyph.repeat(run.length) : run, look.color, style);
  });
