"""Searches small worlds for runs: with all rules a block becomes final, and without any one of them two final blocks conflict."""
import itertools
from dataclasses import dataclass
from functools import partial

from z3 import ULT, And, BitVecVal, Bool, If, Implies, Not, Then, is_true, sat

from amendments import Amendments
from handover import Handover
from votes import Votes
from world import SORTS, after, variables_of

ACTIONS = dict(p='Prepare', a='RaiseAnchor', c='Commit', f='RaiseFinal', d='Adopt', r='Redefine')


@dataclass
class Run:
    model: type
    without: str                        # the rule that is left out; if it is empty, block 3 must become final
    plan: str                           # the steps, in each of which one sealer or none takes the action
    parents: tuple = (0, 0, 0, 1, 2)    # of each block; 0 is the genesis block
    lists: tuple = ('ABCx',)            # a quorum is a majority, and small letters lie
    planned: tuple = (0, 1, 1)          # for Handover, the list of each height
    roots: tuple = (0, 1)               # for Amendments, the root of each list

    def chain(self, block):
        return [block] + (self.chain(self.parents[block]) if block else [])


TWICE, ALONE = 'pp aa cc f pp aa cc f', ('A', 'B')
RUNS = [
    Run(Votes, '', 'pp aa cc f'),
    Run(Votes, 'two quorums share an honest sealer', 'pacf pacf', lists=('ABxy',)),
    Run(Votes, 'the first vote', 'aa cc f aa cc f'),
    Run(Votes, 'the second vote', 'pp f pp f'),
    Run(Votes, 'the anchor in the best chain', TWICE),
    Run(Votes, 'a commit binds', TWICE),
    Run(Votes, 'one prepare at a height', 'pppp aaa cc f pp aa cc f'),
    Run(Votes, 'no commit below a prepare', 'pppp aa cc f aa cc f'),
    Run(Votes, 'the anchor only rises', 'p pac a pac ff', parents=(0, 0, 0, 1, 2, 4), lists=ALONE),
    Run(Amendments, '', 'pacd pacf', lists=ALONE),
    Run(Amendments, 'no attempt is final', 'pacfd pacf', parents=(0, 0, 1, 1), lists=ALONE),
    Run(Handover, '', 'rr ppacf', lists=ALONE),
    Run(Handover, 'the handover', 'r pacf pacf', lists=ALONE),
    Run(Handover, 'prepared under this definition', 'parcf pacf', lists=ALONE),
    Run(Handover, 'no entry is removed', 'rr ppacf r pacf', lists=ALONE),
    Run(Handover, 'late entries are in charge', 'pacf f rr ppacf rr ppacf', (0, 0, 1, 1, 3), ('A', 'B', 'C'), planned=(0, 1, 2, 2))]


def build_world(run, sealers):
    """Returns the finite model of a run, and the facts that give its constants their values."""
    def is_quorum(keys, of):
        return 2 * len(set(keys) & set(of)) > len(of)

    subsets = (keys for size in range(len(sealers) + 1) for keys in itertools.combinations(sealers, size))
    sets = [keys for keys in subsets if any(is_quorum(keys, one) for one in run.lists)]
    heights = max(len(run.chain(block)) for block in range(len(run.parents)))
    model = run.model(run.without, Sealer=len(sealers), Block=len(run.parents), Set=len(sets), Height=heights, List=len(run.lists))
    meanings = dict(
        honest=lambda n: sealers[n].isupper(),
        member=lambda n, q: sealers[n] in sets[q],
        quorum=lambda q, t: is_quorum(sets[q], run.lists[t]),
        height=lambda b: len(run.chain(b)) - 1,
        below=lambda a, b: a in run.chain(b),
        at_most=lambda h, i: h <= i,
        up_to=lambda t, u: t <= u,
        planned=lambda h: run.planned[h],
        root=lambda t: run.roots[t],
        stop=lambda t, b: b in run.roots[t + 1:t + 2])
    facts = [
        getattr(model, name)(*values) == meanings[name](*(value.as_long() for value in values))
        for name, signature in model.constants.items() for values in model.values(signature[:-1])]
    return model, [model.genesis == 0, model.first_list == 0, *facts]


def search(run):
    """Returns whether the run exists, and its steps."""
    sealers = sorted(set(''.join(run.lists)))
    model, facts = build_world(run, sealers)
    solver = Then('simplify', 'propagate-values', 'smt').solver()
    solver.add(*model.assumptions(), *facts)
    s, steps = model.start(), []
    for number, letter in enumerate(run.plan.replace(' ', '')):
        action = partial(getattr(model, ACTIONS[letter]), s)
        arguments, happens, following = model.fresh(action), Bool(f'happens{number}'), model.any_state(number)
        conditions, changes = action(*arguments)
        solver.add(model.honest(arguments[0]), Implies(happens, And(conditions)))
        solver.add([ULT(value, model.sizes[SORTS[name]]) for value, name in zip(arguments, variables_of(action))])
        for name, changed in changes.items():
            for key in model.values(model.variables[name][:-1]):
                solver.add(getattr(following, name)(*key) == If(happens, changed(*key), getattr(s, name)(*key)))
        s = after(s, {name: getattr(following, name) for name in changes})
        steps.append((happens, ACTIONS[letter], arguments))

    solver.add(Not(model.safety(s)) if run.without else model.some(lambda t: s.called_final(BitVecVal(3, 4), t)))
    if solver.check() != sat:
        return False, 'there is no such run'
    found = solver.model()
    story = (f'{sealers[found[n].as_long()]}.{action}({found[what]})'
             for happens, action, (n, what, *_) in steps if is_true(found[happens]))
    return True, f'parents {run.parents}: {" ".join(story)}'
