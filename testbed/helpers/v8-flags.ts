/**
 * Flags that make Node 20 optimize code later. By default it optimizes so early that a process of a minute spends much
 * of its CPU time compiling. Later versions lack the flag.
 */
export const optimizeLater: readonly string[] = process.version.startsWith('v20.') ? ['--interrupt-budget=1000000'] : []
