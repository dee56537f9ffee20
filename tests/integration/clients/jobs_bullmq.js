// The BullMQ producer of job_queue.py; with the argument "work", its worker.
"use strict";
const fs = require("fs");
const readline = require("readline");
const { Queue, Worker } = require("bullmq");

const url = new URL(process.env.REDIS_URL);
const connection = { host: url.hostname, port: Number(url.port) };

async function produce() {
  const queue = new Queue("jobs", { connection });
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [first, end] = line.split(" ").map(Number);
    for (let number = first; number < end; number++) await queue.add("finish", { number });
    console.log(JSON.stringify({ reply: end - first }));
  }
}

if (process.argv[2] === "work") {
  const finish = async (job) => fs.appendFileSync(process.env.FINISHED_JOBS, `${job.data.number}\n`);
  new Worker("jobs", finish, { connection });
} else {
  produce();
}
