/** Names the points in time of an alert. They move when the system clock is set, like those of its incident. */
import { eachOf, someFieldsOf, time } from '../../../model/time/time-shift.ts'
import type { Alert } from './alerts.ts'

export const shiftAlerts = eachOf(someFieldsOf<Alert>({ startsAt: time, endsAt: time }))
