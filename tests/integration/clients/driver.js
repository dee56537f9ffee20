// ioredis or node-redis, by the first argument, for stock_clients.py, which describes the dialogue.
"use strict";
const readline = require("readline");

const [library, mode, ...ports] = process.argv.slice(2);
const nodes = ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const SCRIPT = "return redis.call('GET', KEYS[1])";

const LIBRARIES = {
  ioredis: {
    cluster: () => new (require("ioredis").Cluster)(nodes),
    sentinel: () => new (require("ioredis"))({ name: "mymaster", sentinels: nodes }),
    plain: () => new (require("ioredis"))(nodes[0]),
    async exercise(client, key) {
      await client.set(key, "1");
      const replies = await client.multi().incr(key).rpush(`${key}:list`, "a").exec();
      return [replies.map(([error, reply]) => error ?? reply), await client.eval(SCRIPT, 1, key),
              (await client.blpop(`${key}:list`, 1))[1]];
    },
  },
  "node-redis": {
    cluster: () => require("redis").createCluster({ rootNodes: nodes.map((socket) => ({ socket })) }),
    sentinel: () => require("redis").createSentinel({ name: "mymaster", sentinelRootNodes: nodes }),
    plain: () => require("redis").createClient({ socket: nodes[0] }),
    async exercise(client, key) {
      await client.set(key, "1");
      return [await client.multi().incr(key).rPush(`${key}:list`, "a").exec(),
              await client.eval(SCRIPT, { keys: [key] }), (await client.blPop(`${key}:list`, 1)).element];
    },
  },
};

async function main() {
  const client = LIBRARIES[library][mode]();
  client.on("error", (error) => console.error(String(error))); // commands report their own
  if (library === "node-redis") await client.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [action, key] = line.split(" ");
    const done = action === "incr" ? client.incr(key) : LIBRARIES[library].exercise(client, key);
    console.log(JSON.stringify(await done.then((reply) => ({ reply }), (error) => ({ error: String(error) }))));
  }
}

main();
