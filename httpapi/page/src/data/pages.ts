import { get } from "./client.ts";

const maxPage = 1000; // the API's limit

/** getUpTo reads the first rows of a query. That may take several pages, because a page also ends by its size. */
export async function getUpTo<Field extends string, Row>(
  most: number,
  field: Field,
  path: string,
  query: Record<string, string> = {},
  options?: Parameters<typeof get>[2],
): Promise<Record<Field, Row[]> & { next?: string }> {
  type Page = Record<Field, Row[]> & { next?: string };
  const rows: Row[] = [];
  for (let cursor = ""; ;) {
    const limit = String(Math.min(maxPage, most - rows.length));
    const page: Page = await get(path, { ...query, limit, ...(cursor && { cursor }) }, options);
    rows.push(...page[field]);
    if (!page.next || rows.length >= most) return { ...page, [field]: rows };
    cursor = page.next;
  }
}
