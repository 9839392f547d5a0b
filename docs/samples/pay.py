# Pays once over HTTP, with the key in my.key: python3 pay.py ID ADDRESS UNITS. Needs the package cryptography.
# The variable BLOOM_TOKEN has the token for a node of a private network.
#
# Unlike BloomCoin.Wallet, this script does not join small outputs, raise a fee, warn of a lost journal, or remember other programs'
# payments whose change it spends. If it waits for ever, run "bloom pay my.key my.key all". The stored transaction then either becomes final
# or loses its inputs, and the script continues.
import hashlib, http.client, json, os, random, re, sqlite3, struct, sys, time, urllib.error, urllib.request
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

node, token = "http://127.0.0.1:8080/api/v1", os.environ.get("BLOOM_TOKEN", "").strip()
fields = dict(line.split() for line in open("my.key") if line.startswith(("address", "seed")))
key, me = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(fields["seed"])), fields["address"]
journal = sqlite3.connect("payments.db", isolation_level=None)
journal.execute("CREATE TABLE IF NOT EXISTS payment (id TEXT PRIMARY KEY, payee, units, txid, hex)")

def ask(path, body=None):   # returns the status and the answer; 0 if there is none
    request = urllib.request.Request(node + path, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
    if token: request.add_unredirected_header("Authorization", f"Bearer {token}")
    try:
        try: return 200, json.load(urllib.request.urlopen(request, timeout=15))
        except urllib.error.HTTPError as error:
            after = error.headers.get("Retry-After", "")
            if error.code in (429, 503) and after.isdecimal(): time.sleep(min(int(after), 300))
            if error.headers.get_content_type() == "application/problem+json": return error.code, json.load(error)
            return 0, {"detail": f"{node} answers {error.code}, but not as a node"}
    except (OSError, ValueError, http.client.HTTPException) as error: return 0, {"detail": f"no answer from {node}: {error}"}

def reason(status, answer):
    return answer.get("detail", f"the status {status}")

def is_final(block):
    return block is not None and block.get("confirmations", {"final": True})["final"]

def sign(funds, payee, units):   # returns the txid and the bytes
    coins, total, fee = [], 0, 0
    while total < units + fee:
        if len(coins) == len(funds["outputs"]): sys.exit("not enough coins can be spent now")
        coins.append(funds["outputs"][len(coins)])
        total, fee = total + coins[-1]["amount"], funds["fee_rate"] * (96 + 100 * len(coins))
    outputs = [struct.pack("<Q", amount) + bytes.fromhex(to) for amount, to in [(units, payee), (total - units - fee, me)] if amount]
    inputs = [bytes.fromhex(coin["output"][:64]) + struct.pack("<I", int(coin["output"][65:])) for coin in coins]
    head = os.urandom(4) + struct.pack("<I", len(inputs))   # a random version makes each payment a transaction of its own
    tail = struct.pack("<I", len(outputs)) + b"".join(outputs) + bytes(4)
    signed = head + b"".join(inputs) + tail
    whole = head + b"".join(one + key.sign(signed) for one in inputs) + tail
    return hashlib.sha256(hashlib.sha256(signed).digest()).hexdigest(), whole.hex()

def coins_of(hex):   # returns the outputs that a transaction spends, as txid:index
    whole = bytes.fromhex(hex)
    inputs = [struct.unpack_from("<32sI", whole, 8 + 100 * i) for i in range(int.from_bytes(whole[4:8], "little"))]
    return {f"{txid.hex()}:{index}" for txid, index in inputs}

def submit(hex):   # a node may be a moment behind, so it gets the parents that it lacks
    status, answer = ask("/transactions", {"hex": hex})
    for txid in {coin[:64] for coin in coins_of(hex)} if answer.get("cause") == "missing_input" else []:
        for (parent,) in journal.execute("SELECT hex FROM payment WHERE txid = ?", [txid]).fetchall(): submit(parent)
    return status, answer

def is_behind(funds):   # whether the node offers a coin that a recent payment spends. It then gets that payment.
    offered = {coin["output"] for coin in funds["outputs"]}
    for (hex,) in journal.execute("SELECT hex FROM payment ORDER BY rowid DESC LIMIT 100").fetchall():
        if offered.isdisjoint(coins_of(hex)): continue
        status, answer = submit(hex)
        if status not in (401, 403) and "rival" not in answer and answer.get("outcome") != "FeeTooLow": return True
    return False

def pay(id, payee, units):   # returns the txid when the payment is final
    told, pause = None, 0.2
    while True:
        stored = journal.execute("SELECT payee, units, txid, hex FROM payment WHERE id = ?", [id]).fetchone()
        if stored is None:
            status, answer = ask(f"/payment-request?to={payee}")   # refuses a mistyped address, to which the network would pay
            if status == 200: status, answer = ask(f"/addresses/{me}/available")
            if status == 200 and not is_behind(answer):
                journal.execute("INSERT OR IGNORE INTO payment VALUES (?, ?, ?, ?, ?)", [id, payee, units, *sign(answer, payee, units)])
            elif status in (400, 401, 403): sys.exit(f"nothing was signed: {reason(status, answer)}")
        else:
            if stored[:2] != (payee, units): sys.exit(f"{id} has a payment with another order")
            status, answer = ask(f"/transactions/{stored[2]}")
            if is_final(answer.get("block")): return stored[2]
            if status == 404: status, answer = submit(stored[3])
            if is_final(answer.get("rival")): journal.execute("DELETE FROM payment WHERE id = ? AND txid = ?", [id, stored[2]])
            elif status in (401, 403): sys.exit(f"{id} is signed and may be paid, so run this again with that id: {reason(status, answer)}")
        if status != 200 and told != (told := reason(status, answer)): print("still waiting:", told, file=sys.stderr)
        pause = 0.2 if status == 200 else min(2 * pause, 5)
        time.sleep(pause * random.uniform(0.5, 1))

if len(sys.argv) != 4 or not re.fullmatch("[0-9a-fA-F]{64}", sys.argv[2]) or int(sys.argv[3] if sys.argv[3].isdecimal() else 0) == 0:
    sys.exit("give an id, an address of 64 hexadecimal digits, and a whole number of units above 0")
print(pay(sys.argv[1].strip("\ufeff \t\r\n"), sys.argv[2], int(sys.argv[3])), "is final")
