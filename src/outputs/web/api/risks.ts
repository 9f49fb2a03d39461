/** The JSON of `/api/v1/risks`: what is coming, what would make the next failure worse, and what was checked. */
import { riskReportOf, type RiskReport, type RiskStatus } from '../../../answers/risks/report.ts'
import type { WebDeps } from '../contract.ts'

export interface RiskList extends Pick<RiskReport, 'forecasts' | 'moreForecasts' | 'checked' | 'unchecked'> {
  /** The risks, the most severe first. Absent without current metadata. */
  readonly risks:
    readonly Pick<RiskStatus, 'risk' | 'severity' | 'scope' | 'names' | 'title' | 'effect' | 'fix'>[] | undefined
  /** The fixes of all risks, in a safe order. Each risk's `fix` refers to them by number, from 1. */
  readonly steps: readonly Pick<RiskReport['steps'][number], 'text' | 'commands' | 'properties'>[]
}

export function riskListOf(state: ReturnType<WebDeps['state']>): RiskList {
  const { forecasts, moreForecasts, risks, steps, checked, unchecked } = riskReportOf(state)
  return {
    forecasts,
    moreForecasts,
    risks: risks?.map(({ risk, severity, scope, names, title, effect, fix }) => ({
      risk,
      severity,
      scope,
      names,
      title,
      effect,
      fix,
    })),
    steps: steps.map(({ text, commands, properties }) => ({ text, commands, properties })),
    checked,
    unchecked,
  }
}
