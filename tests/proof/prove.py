"""Proves that no two final blocks conflict, and shows that each rule is needed. ./dev prove runs it; docs/consensus.md has the limits."""
import sys

from amendments import Amendments
from handover import Handover
from induction import prove
from runs import RUNS, search
from votes import Votes


def checks():
    models = [Votes(), Amendments(), Handover()]
    for model in models:
        yield f'{type(model).__name__}: no two final blocks conflict', *prove(model)
    for run in RUNS:
        claim = f'without "{run.without}", two final blocks conflict' if run.without else 'a block can become final'
        yield f'{run.model.__name__}: {claim}', *search(run)
    rules = set().union(*(model.rules for model in models))
    unshown = sorted(rules - {run.without for run in RUNS})
    yield 'each rule has such a run', not unshown, ', '.join(unshown) or f'{len(rules)} rules'


def main():
    results = []
    for claim, holds, report in checks():
        print(f'{"ok  " if holds else "FAIL"}  {claim}\n        {report}', flush=True)
        results.append(holds)
    print(f'{results.count(True)} passed, {results.count(False)} failed')
    return 0 if all(results) else 1


if __name__ == '__main__':
    sys.exit(main())
