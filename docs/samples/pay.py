# Pays once over HTTP, with the key in my.key: python3 pay.py [--unchecked] ID ADDRESS UNITS [REFERENCE]
# The address must have the upper and lower case letters that check it. --unchecked admits one in a single case, which a program wrote.
# "python3 pay.py ID cancel" cancels the id unless it is paid. It ends with 0 if the id is cancelled, with 5 if it is paid, and with 1 after
# a failure, when the id can still be paid.
# Needs the package cryptography. The variable BLOOM_NODE has the node's HOST:PORT or URL, and BLOOM_TOKEN its token on a private network.
# BLOOM_GENESIS has the genesis hash of the network that you expect, or at least its first 8 digits.
#
# Unlike BloomCoin.Wallet, this script does not join small coins, replaces no pending payment, and refuses a key that has a predecessor.
import hashlib, http.client, json, os, random, re, sqlite3, struct, sys, time, unicodedata, urllib.error, urllib.parse, urllib.request
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

host, token = os.environ.get("BLOOM_NODE", "").strip() or "127.0.0.1:8080", os.environ.get("BLOOM_TOKEN", "").strip()
node = (host if "://" in host else f"http://{host}").rstrip("/") + "/api/v1"
network, told, cancelled = os.environ.get("BLOOM_GENESIS", "").strip().lower(), None, "0" * 32
blanks = "".join(letter for letter in map(chr, range(0x3001)) if letter.isspace() and not "\x1c" <= letter <= "\x1f")
joined = re.compile("[\xc0-\u0233\u0386-\u03ce\u0400-\u04f9\u1e00-\u1ef9\u304c-\u30fe\uac00-\ud7a3]")
nfc, nfd = (lambda text: unicodedata.normalize("NFC", text)), (lambda text: unicodedata.normalize("NFD", text))
fields = dict(line.split() for line in open("my.key") if line.startswith(("address", "key", "seed")))
key, me = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(fields["seed"])), fields["address"]
public = fields.get("key", me)   # after bloom rekey, the key signs for an address that is not its own

def ask(path, body=None):   # returns the answer with its status, which is 0 if there is none
    global network, told
    request = urllib.request.Request(node + path, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
    if token: request.add_unredirected_header("Authorization", f"Bearer {token}")
    if network: request.add_header("Bloom-Network", network)
    try:
        try: response = urllib.request.urlopen(request, timeout=15)
        except urllib.error.HTTPError as error: response = error
        status, headers = response.status, response.headers
        after, behind, theirs = headers.get("Retry-After", ""), "Bloom-Behind" in headers, headers.get("Bloom-Network")
        if (status == 429 or status == 503 and not behind) and after.isdecimal(): time.sleep(min(int(after), 300))
        if theirs and not theirs.startswith(network): raise ValueError(f"it is on the network {theirs}, and this payment is for {network}")
        if status != 200 and headers.get_content_type() != "application/problem+json": raise ValueError(f"it answers {status}")
        answer = {"detail": f"the status {status}", **json.load(response), "status": status, "behind": behind}
        answer["may_pay"], network = headers["Bloom-May-Pay"] != "no", theirs or network
    except (OSError, ValueError, TypeError, http.client.HTTPException) as error:
        answer = {"status": 0, "detail": f"no answer from {node}: {error}"}
    if answer["status"] not in (200, 400, 401, 403, 404) and told != (told := answer["detail"]):
        print("still waiting:", told, file=sys.stderr)
    return answer

def rounds():   # yields whether to submit. Some rounds do not, so that no balancer can give all submissions to a node that is cut off.
    start = time.monotonic()
    while True:
        yield time.monotonic() < start + 1 or random.random() > 1 / 3
        time.sleep(min(max((time.monotonic() - start) / 4, 0.04), 1) * random.uniform(0.5, 1))

def is_final(block):
    return block is not None and block.get("confirmations", {"final": True})["final"]

def is_malformed(answer):   # whether the bytes are valid on no chain
    return answer.get("outcome") == "Invalid" and answer.get("rule") in (1, 3)

def normalise(id):   # as all wallets do: without blanks around it, and with some accents joined to their letters, but not in the form NFC
    plain = ""
    for letter in id.strip(blanks).strip("\ufeff").strip(blanks):
        last, whole = plain[-1:], nfc(plain[-1:] + letter)
        joins = joined.fullmatch(whole) and nfc(last) == last and nfd(whole) == nfd(last) + letter
        plain = plain[:-1] + whole if joins else plain + letter
    return plain

def name_of(id):
    return hashlib.sha256(f"bloom order 0 {id}".encode()).hexdigest()[:32]

def has_letters(address):   # whether its upper and lower case letters are those that check it
    check = hashlib.sha256(bytes.fromhex(address)).hexdigest()
    return address == "".join(digit.upper() if half >= "8" else digit for digit, half in zip(address.lower(), check))

def sign(funds, mark, payee, units, reference):   # returns the bytes, or None if the coins do not suffice
    offered, coins, total, fee, text = funds["outputs"], [], 0, 0, reference.encode()
    pieces = [(0, text[at:at + 32].ljust(32, b"\0").hex()) for at in range(0, len(text), 32)]
    while total < units + fee:
        if len(coins) == len(offered): return None
        coins.append(offered[len(coins)])
        total, fee = total + coins[-1]["amount"], funds["fee_rate"] * (136 + 100 * len(coins) + 40 * len(pieces))
    paid = [(0, mark), (units, payee), *pieces] + [(total - units - fee, me)] * (total > units + fee)
    inputs = [bytes.fromhex(coin["output"][:64]) + struct.pack("<I", int(coin["output"][65:])) for coin in coins]
    head = os.urandom(4) + struct.pack("<I", len(inputs))   # a random version makes each payment a transaction of its own
    tail = struct.pack("<I", len(paid)) + b"".join(struct.pack("<Q", amount) + bytes.fromhex(to) for amount, to in paid) + bytes(4)
    signature = bytearray(key.sign(head + b"".join(inputs) + tail))
    if public != me: signature[63] |= 0x80 | funds["signers"]["keys"].index(public) << 4   # names the key among the signers
    return (head + b"".join(one + signature for one in inputs) + tail).hex()

def settle(id, digest, payee, units, reference):   # returns the final claim of the id, whoever has signed it
    name, record, is_checked, is_sent, denials = name_of(normalise(id)), name_of("bloom: predecessor 1"), False, False, 0
    former = name_of(nfc(id.strip("\ufeff \t\r\n").strip()))   # the name under which a script that used the form NFC has paid the id
    def stop(reason):
        state = f"{id} may be paid, so run this again with that id, or cancel it" if is_sent else "nothing was paid"
        sys.exit(f"{state}: {reason}")
    for submits in rounds():
        # The first request refuses a mistyped address, to which the network would pay, and a reference that readers would not show.
        query = urllib.parse.urlencode({"to": payee, "reference": reference} if reference else {"to": payee})
        is_checked = is_checked or (answer := ask(f"/payment-request?{query}"))["status"] == 200
        if is_checked: answer = ask(f"/addresses/{me}/available?names={name},{former},{record}")
        if answer["status"] in (400, 401, 403): stop(answer["detail"])
        if answer["status"] != 200 or answer.get("claims") is None: continue   # a node without the look-up says nothing about the id
        claims = {claim["name"]: claim for claim in answer["claims"]}
        claim = claims.get(former) or claims.get(name)
        if claim and is_final(claim.get("block")): return claim
        if claim and not is_sent: print(f"the node holds {claim['txid']} for this id, which will probably be final", file=sys.stderr)
        if claim:
            is_sent = True
            continue
        if normalise(id).startswith("bloom:"): stop("an id must not begin with bloom:")
        if record in claims: stop("this key has succeeded another one, so pay with bloom")
        if not answer["may_pay"]: stop("the token has no right to pay")
        if answer.get("pending_signers"): continue
        signers = answer.get("signers") or {"threshold": 1, "keys": [me]}
        forgets = answer.get("must_wait") or answer.get("must_spend")   # each of them says that the network accepts an id twice
        fault = (f"{payee} lacks the letters that check it: get the address from its owner again"
                 if not (is_unchecked or digest == cancelled or has_letters(payee))
                 else "this network does not remember ids: its sealers run bloom network propose --signers, "
                 "or bloom network change FILE --signers if it has no votes" if forgets
                 else f"this key does not sign for {me}: use one that bloom balance lists as a signer" if public not in signers["keys"]
                 else f"{me} needs several signatures: use bloom pay or bloom cancel with --draft" if signers["threshold"] > 1 else None)
        hex = None if fault else sign(answer, name + digest, payee, units, reference)
        denials = 0 if hex or answer["waiting"] and not fault else denials + (not answer["behind"])   # a node may be behind unawares
        if denials == 4: stop(fault or "not enough coins can be spent now")
        if not hex or not submits: continue
        answer = ask("/transactions", {"hex": hex})
        is_sent = is_sent or not (is_malformed(answer) or is_final(answer.get("rival")))
        if is_malformed(answer) or answer["status"] in (401, 403): stop(answer["detail"])

def is_lost(journal, hex, depth=0):   # submits stored bytes, and the stored parents that the node lacks
    answer, whole = ask("/transactions", {"hex": hex}), bytes.fromhex(hex)
    if answer["status"] in (401, 403): sys.exit(f"a stored payment may be paid, so run this again with its id: {answer['detail']}")
    if answer.get("cause") != "missing_input" or depth == 25: return is_malformed(answer) or is_final(answer.get("rival"))
    parents = {whole[8 + 100 * i:40 + 100 * i].hex() for i in range(int.from_bytes(whole[4:8], "little"))}
    stored = [row[0] for txid in parents for row in journal.execute("SELECT hex FROM payment WHERE txid = ?", [txid])]
    return any(is_lost(journal, parent, depth + 1) for parent in stored)

def finish_stored(id, order):   # honours the journal of a script without marks. Returns the txid if that script has paid the id.
    global network
    journal = sqlite3.connect("payments.db", isolation_level=None)
    journal.execute("CREATE TABLE IF NOT EXISTS network (genesis)")
    recorded = next(journal.execute("SELECT genesis FROM network"), [network])[0]
    if not recorded.startswith(network): sys.exit(f"payments.db belongs to the network {recorded}, and BLOOM_GENESIS is {network}")
    network = recorded
    for submits in rounds():
        journal.execute("INSERT OR IGNORE INTO payment VALUES (?, 'marked', 0, '', '')", [id])   # that script then refuses the id
        for payee, units, txid, hex in journal.execute("SELECT payee, units, txid, hex FROM payment WHERE id = ?", [id]).fetchall():
            if payee == "marked": return None
            if (payee.lower(), units, "") != order: sys.exit(f"{id} has a payment with another order in payments.db")
            if is_final(ask(f"/transactions/{txid}").get("block")): return txid
            if submits and is_lost(journal, hex): journal.execute("DELETE FROM payment WHERE id = ? AND txid = ?", [id, txid])

is_unchecked = sys.argv[1:2] == ["--unchecked"]
words = sys.argv[1 + is_unchecked:]
given, order, reference = "".join(words[:1]), " ".join(words[1:3]), "".join(words[3:4])
id = given.strip("\ufeff \t\r\n")
if not re.fullmatch(r"https?://[^\s@?#/]+/[^\s@?#]*", node): sys.exit("BLOOM_NODE must be HOST:PORT, or a URL without a user or query")
if not re.fullmatch("([0-9a-f]{8,64})?", network): sys.exit("BLOOM_GENESIS must be 8 to 64 hexadecimal digits of a genesis hash")
if not re.fullmatch("[^\ufffd\ud800-\udfff]{1,200}", normalise(given)) or not re.fullmatch("cancel|[0-9a-fA-F]{64} 0*[1-9][0-9]*", order):
    sys.exit("give an id, an address of 64 hexadecimal digits, and a whole number of units above 0")
if words[4:] or reference != reference.strip() or re.search("[\ud800-\udfff]", reference):
    sys.exit("give the reference as one argument in UTF-8, without blanks around it")
payee, units = (me, 1) if order == "cancel" else (order[:64], int(order[65:]))
digest = cancelled if order == "cancel" else hashlib.sha256(f"{payee.lower()} {units} {reference}\n".encode()).hexdigest()[:28] + "0001"
txid = os.path.exists("payments.db") and finish_stored(id, (payee.lower(), units, reference))
claim = {"txid": txid, "digest": digest} if txid else settle(given, digest, payee, units, reference)
if order == "cancel" and claim["digest"][28:] > "0001": sys.exit(f"{id} has several transactions, so cancel it with bloom")
if claim["digest"] != digest and claim["digest"] == cancelled: sys.exit(f"{id} is cancelled")
if claim["digest"] != digest and order == "cancel":
    print(f"{id} is paid", file=sys.stderr)
    sys.exit(5)
if claim["digest"] != digest: sys.exit(f"{id} has a payment with another order")
print(f"{id} is cancelled" if order == "cancel" else f"{claim['txid']} is final")
