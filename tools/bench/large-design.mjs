// The design of the `comparing` benchmark: 30 components that serve 5,000 requests per second.

const SERVICES = 9;

/** Clients call a balancer and a gateway. Each request then goes to one of 9 services, with its own cache and database. */
export function largeDesign() {
  /** @type {(mean: string) => object} */
  const machine = (mean) => ({ cores: 64, inbox: 500, service: { exponential: { mean } } });
  /** @type {object[]} */
  const groups = [
    { name: "clients", kind: "generator", config: { rate: 5000, keys: 1000, write_fraction: 0.1, timeout: "2s" } },
    { name: "balancer", kind: "dispatcher", count: 2, config: { timeout: "2s" } },
    { name: "gateway", kind: "dispatcher", count: 2, config: { timeout: "2s" } },
  ];
  /** @type {(from: string, to: string, call?: object) => object} */
  const arrow = (from, to, call = {}) => ({ between: [from, to], delay: { constant: "5ms" }, call });
  const links = [arrow("clients", "balancer"), arrow("balancer", "gateway")];
  for (let number = 1; number <= SERVICES; number += 1) {
    const [api, cache, db] = ["api", "cache", "db"].map((name) => name + number);
    groups.push(
      { name: api, kind: "server", count: 3, ...machine("5ms") },
      { name: cache, kind: "cache", ...machine("1ms"), config: { ttl: "60s", size: 500 } },
      { name: db, kind: "sql-database", count: 2, ...machine("20ms") },
    );
    links.push(arrow("gateway", api), arrow(api, cache), arrow(api, db, { requests: "cache-misses" }));
  }
  return { name: "large", title: "30 components", groups, links };
}
