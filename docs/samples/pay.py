# Pays once over HTTP, with the key in my.key: python3 pay.py ID ADDRESS UNITS. Needs the package cryptography.
# The variable BLOOM_TOKEN has the token for a node of a private network. BLOOM_GENESIS has the genesis hash of the network that you expect,
# or at least its first 8 digits. The journal payments.db belongs to the network of its first payment.
#
# Unlike BloomCoin.Wallet, this script does not join small outputs, raise a fee, warn of a lost journal, or store the pending payments
# whose change it spends. If it waits for ever, run "bloom pay my.key my.key all". The stored transaction then either becomes final or loses
# its inputs, and the script continues.
import hashlib, http.client, json, os, random, re, sqlite3, struct, sys, time, urllib.error, urllib.request
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

node, token = "http://127.0.0.1:8080/api/v1", os.environ.get("BLOOM_TOKEN", "").strip()
met = expected = os.environ.get("BLOOM_GENESIS", "").strip().lower()
fields = dict(line.split() for line in open("my.key") if line.startswith(("address", "seed")))
key, me = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(fields["seed"])), fields["address"]
journal = sqlite3.connect("payments.db", isolation_level=None)
journal.execute("CREATE TABLE IF NOT EXISTS payment (id TEXT PRIMARY KEY, payee, units, txid, hex)")
journal.execute("CREATE TABLE IF NOT EXISTS network (genesis)")

def network():   # returns what the genesis hash of every answer must begin with
    recorded = next(journal.execute("SELECT genesis FROM network"), [met])[0]
    if not recorded.startswith(expected): sys.exit(f"payments.db belongs to the network {recorded}, and BLOOM_GENESIS is {expected}")
    return recorded

def ask_once(path, body):
    request = urllib.request.Request(node + path, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
    if token: request.add_unredirected_header("Authorization", f"Bearer {token}")
    if network(): request.add_header("Bloom-Network", network())
    try: response = urllib.request.urlopen(request, timeout=15)
    except urllib.error.HTTPError as error: response = error
    status, headers, kind = response.status, response.headers, response.headers.get_content_type()
    after, behind = headers.get("Retry-After", ""), "Bloom-Behind" in headers
    if (status == 429 or status == 503 and not behind) and after.isdecimal(): time.sleep(min(int(after), 300))
    if status != 200 and kind != "application/problem+json": raise ValueError(f"it answers {status}, but not as a node")
    answer = {"hex": response.read().hex()} if kind == "application/octet-stream" else json.load(response)
    theirs = headers.get("Bloom-Network", answer.get("genesis", network()))
    if not theirs.startswith(network()): raise ValueError(f"it is on the network {theirs}, and this payment is for {network()}")
    return {"detail": f"the status {status}", **answer, "status": status, "behind": behind, "may_pay": headers["Bloom-May-Pay"] != "no"}

def ask(path, body=None):   # returns the answer with its status, which is 0 if there is none. Each attempt may reach another node.
    for _ in range(4):
        try: answer = ask_once(path, body)
        except (OSError, ValueError, http.client.HTTPException) as error:
            answer = {"status": 0, "detail": f"no answer from {node}: {error}"}
        if answer["status"] not in (0, 503): break
    return answer

def copies():   # a random number of requests, so that no balancer can give each kind of request to a node that stays behind
    return range(random.randint(2, 4))

def is_final(block):
    return block is not None and block.get("confirmations", {"final": True})["final"]

def sign(funds, payee, units):   # returns the bytes, or None if the coins do not suffice
    coins, total, fee = [], 0, 0
    while total < units + fee:
        if len(coins) == len(funds["outputs"]): return None
        coins.append(funds["outputs"][len(coins)])
        total, fee = total + coins[-1]["amount"], funds["fee_rate"] * (96 + 100 * len(coins))
    outputs = [struct.pack("<Q", amount) + bytes.fromhex(to) for amount, to in [(units, payee), (total - units - fee, me)] if amount]
    inputs = [bytes.fromhex(coin["output"][:64]) + struct.pack("<I", int(coin["output"][65:])) for coin in coins]
    head = os.urandom(4) + struct.pack("<I", len(inputs))   # a random version makes each payment a transaction of its own
    tail = struct.pack("<I", len(outputs)) + b"".join(outputs) + bytes(4)
    return (head + b"".join(one + key.sign(head + b"".join(inputs) + tail) for one in inputs) + tail).hex()

def inputs_of(hex):   # returns the inputs without their signatures
    whole = bytes.fromhex(hex)
    return [whole[8 + 100 * i:44 + 100 * i] for i in range(int.from_bytes(whole[4:8], "little"))]

def coins_of(hex):   # returns the outputs that a transaction spends, as txid:index
    return {f"{one[:32].hex()}:{int.from_bytes(one[32:], 'little')}" for one in inputs_of(hex)}

def txid_of(hex):
    whole, inputs = bytes.fromhex(hex), inputs_of(hex)
    return hashlib.sha256(hashlib.sha256(whole[:8] + b"".join(inputs) + whole[8 + 100 * len(inputs):]).digest()).hexdigest()

def follow(txid, hex, seen):   # yields what nodes say about a transaction, and submits it if one lacks it
    answers = []
    for _ in copies():
        answers.append(ask(f"/transactions/{txid}"))
        yield answers[-1]
        if is_final(answers[-1].get("block")): return
    if all(answer["status"] != 404 for answer in answers): return
    for _ in copies(): hex = hex or ask(f"/transactions/{txid}/raw").get("hex")
    if not hex or txid_of(hex) != txid: return
    for _ in copies():
        answers.append(ask("/transactions", {"hex": hex}))
        yield answers[-1]
    if all(answer.get("rule") != 6 or "rival" in answer for answer in answers): return
    for parent in {coin[:64] for coin in coins_of(hex)}:   # a node lacks an input: the parent is late, or lost
        if parent in seen or len(seen) == 25: continue
        seen.add(parent)
        stored = next(journal.execute("SELECT hex FROM payment WHERE txid = ?", [parent]), [None])[0]
        yield from (answer for answer in follow(parent, stored, seen) if is_final(answer.get("rival")))

def is_rival(hex, is_patient):   # whether it spends a coin of a recent payment, which the node then lacks, and gets
    for (other,) in journal.execute("SELECT hex FROM payment ORDER BY rowid DESC LIMIT 100").fetchall():
        if coins_of(hex).isdisjoint(coins_of(other)): continue
        answer = ask("/transactions", {"hex": other})
        if is_patient and "rival" not in answer and answer.get("outcome") != "FeeTooLow": return True
    return False

def begin(id, payee, units, lost, is_patient):   # signs and stores a payment, if it can. Returns the last answer.
    lists = [ask(f"/payment-request?to={payee}")]   # refuses a mistyped address, to which the network would pay
    if lists[0]["status"] == 200: lists = [ask(f"/addresses/{me}/available") for _ in range(4)]
    for answer in lists:
        if answer["status"] in (400, 401, 403): sys.exit(f"nothing was signed: {answer['detail']}")
        if answer["status"] != 200: return answer
    # The newest list counts. One that has all coins of a lost transaction is old, whatever its height.
    funds = min(lists, key=lambda one: (any(coins <= {coin["output"] for coin in one["outputs"]} for coins in lost), one["behind"],
                                        -one["height"], -one["available"]))
    if not funds["may_pay"]: sys.exit("nothing was signed: the token has no right to pay")
    hex = sign(funds, payee, units)
    if hex is None and read(id) is None: sys.exit("not enough coins can be spent now")
    if hex and not is_rival(hex, is_patient):
        journal.execute("INSERT OR IGNORE INTO network (rowid, genesis) VALUES (1, ?)", [met])
        if network() != met: return funds   # another run has just stored a payment of another network
        journal.execute("INSERT OR IGNORE INTO payment VALUES (?, ?, ?, ?, ?)", [id, payee, units, txid_of(hex), hex])
    return funds

def read(id):
    return journal.execute("SELECT payee, units, txid, hex FROM payment WHERE id = ?", [id]).fetchone()

def pay(id, payee, units):   # returns the txid when the payment is final
    global met
    told, pause, lost, start = None, 0.2, [], time.monotonic()
    while True:
        answer, stored = ask("/network"), read(id)
        if stored and stored[:2] != (payee, units): sys.exit(f"{id} has a payment with another order")
        if answer["status"] == 200:
            met = answer["genesis"]
            if not stored: answer = begin(id, payee, units, lost, time.monotonic() < start + 60)   # no node lags for longer
            for answer in follow(*stored[2:], set()) if stored else []:
                if is_final(answer.get("block")): return stored[2]
                # No other refusal frees the id: a proxy may have repeated the request, and another node may have accepted it.
                is_invalid = answer.get("outcome") == "Invalid" and answer.get("rule") in (1, 3)
                if is_invalid or is_final(answer.get("rival")):
                    journal.execute("DELETE FROM payment WHERE id = ? AND txid = ?", [id, stored[2]])
                    if is_invalid: sys.exit(f"nothing was paid: {answer['detail']}")
                    lost.append(coins_of(stored[3]))
                    break
        if answer["status"] in (401, 403):
            state = f"{id} is signed and may be paid, so run this again with that id" if stored else "nothing was signed"
            sys.exit(f"{state}: {answer['detail']}")
        if answer["status"] != 200 and told != (told := answer["detail"]): print("still waiting:", told, file=sys.stderr)
        pause = 0.2 if answer["status"] == 200 else min(2 * pause, 5)
        time.sleep(pause * random.uniform(0.5, 1))

if not re.fullmatch("([0-9a-f]{8,64})?", expected): sys.exit("BLOOM_GENESIS must be 8 to 64 hexadecimal digits of a genesis hash")
if len(sys.argv) != 4 or not re.fullmatch("[0-9a-fA-F]{64}", sys.argv[2]) or int(sys.argv[3] if sys.argv[3].isdecimal() else 0) == 0:
    sys.exit("give an id, an address of 64 hexadecimal digits, and a whole number of units above 0")
print(pay(sys.argv[1].strip("\ufeff \t\r\n"), sys.argv[2], int(sys.argv[3])), "is final")
