import { rows, testEach } from './own-connections.ts'

testEach(rows.filter(({ isQuick }) => !isQuick))
