# Pays once over HTTP, with the key in my.key: python3 pay.py ID ADDRESS UNITS. Needs the package cryptography.
#
# Unlike BloomCoin.Wallet, this script does not join small outputs, raise a fee, warn of a lost journal, or remember the payments whose
# change it spends. If it waits for ever, run "bloom pay my.key my.key all". The stored transaction then either becomes final or loses its
# inputs, and the script continues.
import hashlib, http.client, json, os, sqlite3, struct, sys, time, urllib.error, urllib.request
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

node = "http://127.0.0.1:8080/api/v1"
fields = dict(line.split() for line in open("my.key") if line.startswith(("address", "seed")))
key, me = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(fields["seed"])), fields["address"]
journal = sqlite3.connect("payments.db", isolation_level=None)
journal.execute("CREATE TABLE IF NOT EXISTS payment (id TEXT PRIMARY KEY, payee, units, txid, hex)")

def ask(path, body=None):   # returns the status and the answer; 0 if there is none
    request = urllib.request.Request(node + path, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
    try:
        try: return 200, json.load(urllib.request.urlopen(request, timeout=15))
        except urllib.error.HTTPError as error: return error.code, json.load(error)
    except (OSError, ValueError, http.client.HTTPException): return 0, {}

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

def pay(id, payee, units):   # returns the txid when the payment is final
    while True:
        stored = journal.execute("SELECT payee, units, txid, hex FROM payment WHERE id = ?", [id]).fetchone()
        if stored is None:
            status, funds = ask(f"/addresses/{me}/available")
            if status == 200:
                journal.execute("INSERT OR IGNORE INTO payment VALUES (?, ?, ?, ?, ?)", [id, payee, units, *sign(funds, payee, units)])
        else:
            if stored[:2] != (payee, units): sys.exit(f"{id} has a payment with another order")
            status, answer = ask(f"/transactions/{stored[2]}")
            if is_final(answer.get("block")): return stored[2]
            if status == 404: status, answer = ask("/transactions", {"hex": stored[3]})
            if is_final(answer.get("rival")): journal.execute("DELETE FROM payment WHERE id = ? AND txid = ?", [id, stored[2]])
            elif status != 200: print("still waiting:", answer.get("detail", "no answer"), file=sys.stderr)
        time.sleep(0.2)

print(pay(sys.argv[1].strip("\ufeff \t\r\n"), sys.argv[2], int(sys.argv[3])), "is final")
