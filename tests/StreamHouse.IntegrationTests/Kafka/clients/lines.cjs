// The line protocol of the drivers in JavaScript; lines.py describes it.
'use strict';
const readline = require('node:readline');

const say = (answer) => process.stdout.write(`${JSON.stringify(answer)}\n`);
const explain = (e) => `${e.message}${e.errors ? ` (${e.errors.map(explain).join('; ')})` : ''}`;

// Runs commands one after the other until the input ends. The result of an operation is its response.
function serve(operations) {
  let last = Promise.resolve();
  const run = async (command) => {
    try {
      say((await operations[command.op](command)) ?? {});
    } catch (e) {
      say({ error: `${e.name}: ${explain(e)}` });
    }
  };
  readline.createInterface({ input: process.stdin })
    .on('line', (line) => { last = last.then(() => run(JSON.parse(line))); })
    .on('close', () => process.exit(0));
}

// The records that a consumer has received, for a reader that waits until there are enough.
class Inbox {
  records = [];
  failure = null;

  add(partition, offset, value) {
    this.records.push([partition, Number(offset), Number(value)]);
  }

  // Waits for a number of records, and a little longer for records that should not come.
  async read(count) {
    for (const end = Date.now() + 40000; this.records.length < count && !this.failure;) {
      if (Date.now() > end) throw new Error(`only ${this.records.length} of ${count} records arrived`);
      await new Promise((done) => { setTimeout(done, 20); });
    }
    if (this.failure) throw this.failure;
    await new Promise((done) => { setTimeout(done, 300); });
    return { records: this.records };
  }
}

module.exports = { Inbox, serve };
