-- requests.lua: the requests that wrk sends. Usage: wrk -t1 -c64 -d5s --latency -s requests.lua URL -- KIND OPERATION
--
-- KIND is `ovm` or `etcd`. OPERATION is `put` (a durable write), `get` (a linearizable read), `stale` (a read of the server's own state)
-- or `change` (a new description for one of the machines m0, m1, ...; for etcd a put).
-- Variables in the environment: TOKENS of ovm accounts with blanks between them, VALUE_BYTES (200), KEYS (1000), MACHINES (500).
-- After one request for each key, the next account has its turn.
-- All requests are prepared before the first one is sent, so the client needs little time for each.
local function base64(text)
  local digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
  local out = {}
  for i = 1, #text, 3 do
    local a, b, c = text:byte(i, i + 2)
    local bits = a * 65536 + (b or 0) * 256 + (c or 0)
    for place = 3, 0, -1 do
      local digit = math.floor(bits / 64 ^ place) % 64
      local isPadding = (place == 1 and not b) or (place == 0 and not c)
      out[#out + 1] = isPadding and '=' or digits:sub(digit + 1, digit + 1)
    end
  end
  return table.concat(out)
end

local kinds = {
  ovm = {
    headers = function(token) return { ['Content-Type'] = 'application/json', ['Authorization'] = 'Bearer ' .. token } end,
    put = function(key, value) return 'PUT', '/v1/vms/bench/tags/' .. key, '"' .. value .. '"' end,
    change = function(_, value, number)
      return 'PATCH', '/v1/vms/m' .. number % tonumber(os.getenv('MACHINES') or 500), '{"description":"' .. value .. '"}'
    end,
    get = function(key) return 'GET', '/v1/vms/bench/tags/' .. key end,
    stale = function(key) return 'GET', '/v1/vms/bench/tags/' .. key .. '?consistency=stale' end,
  },
  etcd = {
    headers = function() return { ['Content-Type'] = 'application/json' } end,
    put = function(key, value) return 'POST', '/v3/kv/put', '{"key":"' .. base64(key) .. '","value":"' .. base64(value) .. '"}' end,
    get = function(key) return 'POST', '/v3/kv/range', '{"key":"' .. base64(key) .. '"}' end,
    stale = function(key) return 'POST', '/v3/kv/range', '{"key":"' .. base64(key) .. '","serializable":true}' end,
  },
}
kinds.etcd.change = kinds.etcd.put

local requests, position, total = {}, 0, 0

function init(arguments)
  local kind = kinds[arguments[1]]
  local bytes, keys = tonumber(os.getenv('VALUE_BYTES') or 200), tonumber(os.getenv('KEYS') or 1000)
  local tokens = {}
  for token in os.getenv('TOKENS'):gmatch('%S+') do tokens[#tokens + 1] = token end
  total = #tokens * keys
  math.randomseed(1000)
  for number = 1, keys do
    local value = {}
    for i = 1, bytes do value[i] = string.char(math.random(97, 122)) end
    local method, path, body = kind[arguments[2]](string.format('bench/%05d', number), table.concat(value), number)
    for place, token in ipairs(tokens) do
      requests[(place - 1) * keys + number] = wrk.format(method, path, kind.headers(token), body)
    end
  end
end

function request()
  position = position % total + 1
  return requests[position]
end

function done(summary, latency)
  local errors = summary.errors
  io.write(string.format(
    'RESULT {"requests": %d, "seconds": %.3f, "p50_us": %d, "p99_us": %d, "max_us": %d, "failed": %d}\n',
    summary.requests, summary.duration / 1e6, latency:percentile(50), latency:percentile(99), latency.max,
    errors.status + errors.timeout + errors.connect + errors.read + errors.write))
end
