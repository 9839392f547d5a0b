"""Records what the last release stores, and what it answers, as VERSION.tar.gz: pg_virtualenv -t python3 tests/recordings/record.py

Sealer 1 runs on SQLite, and sealer 2 on the empty database that the variables of libpq name. For a new kind of data, extend use().
README.md describes the archive.
"""
import hashlib
import json
import os
import subprocess
import tarfile
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

HERE, FIRST_PORT, TOKEN, COIN = Path(__file__).resolve().parent, 24800, "a token for recordings", 10 ** 8
PAYEE = "5914D7dd76D26e99bc263BC9fA339dB314EfD7B21DB8913d218bBe78e393F4B4"


class Network:
    """Runs the programs of a release in a folder, and notes what a later version must do there."""

    def __init__(self, release: Path, folder: Path) -> None:
        self.release, self.folder = release, folder
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}
        self.commands: list[dict[str, Any]] = []
        self.afterwards: dict[str, Any] = {}

    def start(self, *settings: str) -> None:
        database = "Host={PGHOST};Port={PGPORT};Database={PGDATABASE};Username={PGUSER};Password={PGPASSWORD}".format(**os.environ)
        stores = {1: ["DataDirectory=data"],
                  2: ["DataDirectory=../silo", "Storage:Provider=PostgreSql", f"Storage:ConnectionString={database}"]}
        for number, store in stores.items():
            port, other = FIRST_PORT + 4 * number, FIRST_PORT + 4 * (3 - number)
            own = [f"Network={self.folder}/network.json", f"Mining:KeyFile=sealer-{number}.key", f"Gateway:Listen=127.0.0.1:{port}",
                   f"Http:Listen={http_of(number)}", f"Cluster:SiloPort={port + 2}", f"Cluster:ClientPort={port + 3}",
                   f"Gateway:Connect:0=127.0.0.1:{other}", f"Http:Token={TOKEN}", *store, *settings]
            with open(self.folder.parent / f"{number}.log", "a") as log:
                command = ["dotnet", f"{self.release}/Node/BloomCoin.Node.dll", *(f"--Bloom:{one}" for one in own)]
                self.nodes[number] = subprocess.Popen(command, cwd=self.folder, stdout=log)
        self.wait("the nodes are connected", lambda: all((self.ask(number, "peers") or {}).get("peers") for number in stores))

    def stop(self) -> None:
        while self.nodes:
            _, node = self.nodes.popitem()
            node.terminate()
            node.wait()

    def wait(self, what: str, holds: Callable[[], Any]) -> None:
        end = time.monotonic() + 300
        while not holds():
            assert time.monotonic() < end and all(node.poll() is None for node in self.nodes.values()), f"not true: {what}"
            time.sleep(0.5)

    def ask(self, number: int, route: str) -> Any:
        return ask(http_of(number), route)

    def bloom(self, command: str, code: int = 0) -> str:
        environment = os.environ | {"BLOOM_NODE": http_of(1), "BLOOM_TOKEN": TOKEN}
        folder = self.folder if self.folder.exists() else self.folder.parent
        run = subprocess.run(["dotnet", f"{self.release}/Cli/bloom.dll", *command.split()], cwd=folder, env=environment,
                             stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
        assert run.returncode == code, f"bloom {command} ends with {run.returncode}: {run.stdout}{run.stderr}"
        return run.stdout

    def later(self, command: str, code: int = 0) -> None:
        self.commands.append({"words": command.split(), "code": code})

    def read_id(self, number: int) -> str:
        return (self.folder.parent / f"{number}.log").read_text().split("This node's ID is ")[1][:64]

    def address(self, key: str) -> str:
        return next(line.split()[1] for line in (self.folder / key).read_text().splitlines() if line.startswith("address "))


def http_of(number: int) -> str:
    return f"127.0.0.1:{FIRST_PORT + 4 * number + 1}"


def ask(node: str, route: str) -> Any:
    """Returns the JSON of an answer, or the hash of other bytes; None without an answer."""
    request = urllib.request.Request(f"http://{node}/api/v1/{route}", headers={"Authorization": f"Bearer {TOKEN}"})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            body = answer.read()
            return json.loads(body) if "json" in answer.headers.get_content_type() else hashlib.sha256(body).hexdigest()
    except OSError:
        return None


def select(value: Any, names: list[str]) -> Any:
    if isinstance(value, dict):
        return {name: select(one, names) for name, one in value.items() if name in names}
    return [select(one, names) for one in value] if isinstance(value, list) else value


def read_answers(get: Callable[[str], Any], addresses: list[str]) -> dict[str, Any]:
    """Returns the answers of a node by their routes, with only the properties that are facts of the data."""
    def routes() -> Iterator[tuple[str, str]]:
        yield from {"tip": "network height hash work", "network": "genesis", "supply": "total outputs", "blocks/raw": "",
                    "mempool": "transactions txid", "bans": "bans address kind reason since until", "network/amendments": "proofs",
                    "proposals": "proposals id approvals needed"}.items()
        yield from ((f"blocks/{height}", "confirmations final") for height in range(1, get("tip")["height"] + 1))
        for address in addresses:
            history = f"addresses/{address}/history?limit=1000"
            yield from {f"addresses/{address}": "total", f"addresses/{address}/available": "available signers threshold keys",
                        history: "transactions txid references"}.items()
            receipts = [f"transactions/{one['txid']}/receipt" for one in get(history)["transactions"] if one.get("references")]
            yield from ((route, "transaction index path headers height votes key signature amendments") for route in receipts if get(route))

    answers = {route: select(get(route), names.split()) for route, names in routes()}
    assert None not in answers.values(), f"a route has no answer: {answers}"
    return answers


def use(network: Network) -> None:
    """Stores each kind of data while blocks become final."""
    bloom, later, signing = network.bloom, network.later, "--network network.json --yes"
    for name in ("reserve", "first", "second", "employer"):
        bloom(f"keygen {name}.key")
    reserve, employer = network.address("reserve.key"), network.address("employer.key")
    for key in ("reserve.key", "employer.key"):
        bloom(f"pay treasury.key {key} 10")

    # Changes of signers: the first is made, and two rivals have the second number.
    changes = {"made": "first.key second.key --threshold 2", "next": "second.key --threshold 1", "rival": "first.key --threshold 1"}
    for name, keys in changes.items():
        bloom(f"signers {reserve} {keys} --draft {name}.json --yes")
        bloom(f"sign {name}.json {'reserve.key ' * (name == 'made')}first.key second.key {signing}")
        if name == "made":
            bloom("submit made.json")
        later(f"submit {name}.json", 1 if name == "rival" else 0)
    network.afterwards[f"addresses/{reserve}/available"] = {"signers": {"keys": [network.address("second.key")]}}

    # A draft that continues an order. No command sends only the first of two parts, so this puts the signature into its only input.
    (network.folder / "table.csv").write_text("".join(f"{PAYEE},0.01,row {row}\n" for row in range(103)))
    bloom(f"pay {employer} --file table.csv --id wages --yes --draft whole.json")
    bloom(f"sign whole.json employer.key {signing}")
    whole = json.loads((network.folder / "whole.json").read_text())
    part = whole["transactions"][0]
    bloom(f"send {part[:88]}{whole['signatures'][0]['signatures'][0]}{part[216:]}")
    network.wait("the first part is final", lambda: network.ask(1, f"addresses/{PAYEE}")["total"] and is_settled(network))
    bloom(f"pay {employer} --file table.csv --id wages --yes --draft rest.json")
    for command in (f"sign rest.json employer.key {signing}", "submit rest.json", "pay employer.key --file table.csv --id wages --yes"):
        later(command)
    network.afterwards[f"addresses/{PAYEE.lower()}"] = {"total": 2 * COIN + 103 * COIN // 100}


def is_settled(network: Network) -> bool:
    tips = [network.ask(number, "tip") for number in network.nodes]
    return all(tip["height"] == tips[0]["height"] == tip["final_block"]["height"] for tip in tips)


def record(network: Network) -> dict[str, Any]:
    """Leaves two sealers that have run without sealing, with a final and a pending payment, and returns recording.json."""
    bloom, payments = network.bloom, [f"pay treasury.key {PAYEE} 1 --id {name} --reference {name}" for name in ("final", "pending")]
    bloom(f"network new {network.folder} --sealers 2 --quorum 2 --coins 1000 --block-time 2s --min-block-time 200ms")
    network.start()
    use(network)
    txid = bloom(payments[0]).split("txid")[1].split()[0]
    (network.folder / "final.receipt").write_text(bloom(f"receipt {txid}"))
    network.wait("all blocks are final", lambda: is_settled(network))
    network.stop()

    network.start("Mining:Enabled=false")
    bloom(f"{payments[1]} --no-wait", 4)
    for number in network.nodes:
        bloom(f"ban 203.0.113.7 --for 30d --reason floods --node {http_of(number)}")
    network.wait("both nodes have the payment", lambda: network.ask(2, "mempool")["transactions"])
    for command in (*payments, "verify final.receipt network.json"):
        network.later(command)
    addresses = [PAYEE.lower(), *map(network.address, sorted(key.name for key in network.folder.glob("*.key")))]
    answers = {store: read_answers(partial(network.ask, number), addresses) for number, store in ((1, "data"), (2, "dump"))}
    ids = {number: network.read_id(number) for number in network.nodes}
    bloom("backup backup")
    network.stop()
    subprocess.run([network.release / "postgresql/backup", "postgresql://", network.folder / "dump"], check=True)
    return {"time": int(time.time()), "answers": answers, "sealers": {1: "data", 2: "dump"}, "waits": True, "ids": ids,
            "payer": "treasury.key", "commands": network.commands, "afterwards": network.afterwards}


def pack(folder: Path, recording: dict[str, Any], version: str) -> None:
    (folder / "recording.json").write_text(json.dumps(recording, indent=1))
    with tarfile.open(HERE / f"{version}.tar.gz", "w:gz") as archive:
        for path in sorted(folder.iterdir()):
            archive.add(path, path.name)


def main(release: Path) -> None:
    with tempfile.TemporaryDirectory() as work:
        network = Network(release, Path(work, "recorded"))
        try:
            pack(network.folder, record(network), release.name.rsplit("-", 1)[0])
        finally:
            network.stop()


if __name__ == "__main__":
    main(Path(subprocess.check_output([HERE.parent / "build-release"], text=True).strip()))
