# ruby-redis for stock_clients.py, which describes the dialogue.
require "json"
require "redis"

mode, *ports = ARGV
nodes = ports.map { |port| { host: "127.0.0.1", port: port.to_i } }
client = Redis.new({ "cluster" => { cluster: nodes },
                     "sentinel" => { url: "redis://mymaster", sentinels: nodes },
                     "plain" => nodes.first }.fetch(mode))

def exercise(client, key)
  client.set(key, "1")
  replies = client.multi do |transaction|
    transaction.incr(key)
    transaction.rpush("#{key}:list", "a")
  end
  [replies, client.eval("return redis.call('GET', KEYS[1])", [key]), client.blpop("#{key}:list", timeout: 1)[1]]
end

$stdout.sync = true
$stdin.each_line do |line|
  action, key = line.split
  puts JSON.generate(reply: action == "incr" ? client.incr(key) : exercise(client, key))
rescue StandardError => e
  puts JSON.generate(error: e.inspect)
end
