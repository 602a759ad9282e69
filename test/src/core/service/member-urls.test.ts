import { expect, test } from "vitest";
import { memberUrlsOf } from "../../../../src/core/service/cluster/member-urls.ts";

function urlsOf(voters: string[], learners: string[] = []): string {
  const all = [...learners, ...voters];
  const addresses = Object.fromEntries(all.map((apiUrl, index) => [`n${index}`, { apiUrl }]));
  const ids = Object.keys(addresses);
  const membership = { votersOutgoing: [], learnersNext: [], addresses };
  const [first, rest] = [ids.slice(0, learners.length), ids.slice(learners.length)];
  return memberUrlsOf({ ...membership, learners: first, voters: rest });
}

test("voters come first, and a URL that is empty or shared adds nothing", () => {
  expect(urlsOf(["http://a", "", "http://a"], ["http://l"])).toBe("http://a http://l");
});

test("a long list ends with a whole URL, within 2 KiB", () => {
  const urls = Array.from({ length: 15 }, (_, index) => `http://${index}`.padEnd(320, "x"));
  expect(urlsOf(urls)).toBe(urls.slice(0, 6).join(" "));
});
