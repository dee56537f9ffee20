<?php
// php-redis for stock_clients.py, which describes the dialogue.

function master_address(array $ports): array {
    foreach ($ports as $port) {
        try {
            if ($address = (new RedisSentinel("127.0.0.1", $port))->getMasterAddrByName("mymaster")) {
                return $address;
            }
        } catch (RedisException $down) {
            continue;
        }
    }
    throw new RedisException("no sentinel knows the master");
}

function connect(string $mode, array $ports): Redis|RedisCluster {
    if ($mode === "cluster") {
        return new RedisCluster(null, array_map(fn ($port) => "127.0.0.1:$port", $ports));
    }
    [$host, $port] = $mode === "sentinel" ? master_address($ports) : ["127.0.0.1", $ports[0]];
    $client = new Redis();
    $client->connect($host, (int) $port);
    return $client;
}

function exercise(Redis $client, string $key): array {
    $client->set($key, "1");
    return [$client->multi()->incr($key)->rPush("$key:list", "a")->exec(),
            $client->eval("return redis.call('GET', KEYS[1])", [$key], 1), $client->blPop(["$key:list"], 1)[1]];
}

[$mode, $ports] = [$argv[1], array_map("intval", array_slice($argv, 2))];
while ($line = fgets(STDIN)) {
    [$action, $key] = explode(" ", trim($line));
    try {
        $client ??= connect($mode, $ports);
        $reply = $action === "incr" ? $client->incr($key) : exercise($client, $key);
        echo json_encode(["reply" => $reply ?: throw new RedisException((string) $client->getLastError())]), "\n";
    } catch (Exception $error) {
        echo json_encode(["error" => $error->getMessage()]), "\n";
        // The library only asks sentinels; following the master is the application's job.
        if ($mode === "sentinel") {
            $client = null;
        }
    }
}
