/** An amount in a report's table. HTML sets the words of a lower bound apart from its value. */
export type Amount = string | { readonly atLeast: string }

export const amountText = (amount: Amount): string =>
  typeof amount === 'string' ? amount : `at least ${amount.atLeast}`
