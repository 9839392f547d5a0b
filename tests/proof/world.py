"""The things that the model speaks of, and what the proof assumes about them.

The name of a variable gives its sort:

    n, m      sealers
    a, b, c   blocks
    h, i, j   heights
    q, r      sets of sealers
    t, u, v   lists (spec/finality 1)

A signature such as 'nb' or 'nbt?' names the sorts of a function's arguments, and last that of its result; '?' is a truth value.
"""
import inspect
import itertools
from types import SimpleNamespace

from z3 import And, BitVecSort, BitVecVal, BoolSort, BoolVal, Const, DeclareSort, Exists, ForAll, FreshConst, Function, If, Implies, Not, Or

SORTS = {letter: sort for sort, letters in dict(Sealer='nm', Block='abc', Height='hij', Set='qr', List='tuv').items() for letter in letters}
TRUE, FALSE = BoolVal(True), BoolVal(False)


def variables_of(formula):
    return list(inspect.signature(formula).parameters)


def put(function, key, value):
    """Returns a function that differs from the given one only at the key."""
    return lambda *arguments: If(And([one == other for one, other in zip(arguments, key)]), value, function(*arguments))


def add(relation, *key):
    return put(relation, key, TRUE)


def after(state, changes):
    return SimpleNamespace(**vars(state) | changes)


class World:
    """Any number of sealers and lists, and any tree of blocks. With sizes the sorts are finite, so that a solver can search for runs."""

    constants = dict(
        honest='n?',
        member='nq?',
        quorum='qt?',    # the set contains a quorum of the list
        height='bh',
        below='ab?',     # a is b or one of its ancestors
        at_most='hi?')
    variables = {}

    def __init__(self, without=None, **sizes):
        self.without, self.sizes, self.rules = without, sizes, set()
        self.sorts = {letter: BitVecSort(4) if sizes else DeclareSort(sort) for letter, sort in SORTS.items()} | {'?': BoolSort()}
        for name, signature in self.constants.items():
            setattr(self, name, self.function(name, signature))
        self.genesis, self.first_list = Const('genesis', self.sorts['b']), Const('first_list', self.sorts['t'])
        self.zero = self.height(self.genesis)

    def assumptions(self):
        at_most, below, every = self.at_most, self.below, self.every
        return [
            # Heights are in a line that begins at zero.
            every(lambda h, i: And(
                Or(at_most(h, i), at_most(i, h)), Implies(And(at_most(h, i), at_most(i, h)), h == i), at_most(self.zero, h))),
            every(lambda h, i, j: Implies(And(at_most(h, i), at_most(i, j)), at_most(h, j))),
            # Blocks are a tree on the genesis block.
            every(lambda b: And(below(b, b), below(self.genesis, b))),
            every(lambda a, b: Implies(And(below(a, b), a != b), self.lower(a, b))),
            every(lambda a, b, c: Implies(And(below(a, b), below(b, c)), below(a, c))),
            every(lambda a, b, c: Implies(And(below(a, c), below(b, c)), self.on_one_chain(a, b))),
            # At most 2q - n - 1 sealers of a list lie, also of a retired list.
            self.rule('two quorums share an honest sealer', every(lambda q, r, t: Implies(
                And(self.quorum(q, t), self.quorum(r, t)),
                self.some(lambda n: And(self.honest(n), self.member(n, q), self.member(n, r))))))]

    def rule(self, name, condition, weakened=TRUE):
        """Names a condition, so that runs.py can show what happens without it."""
        self.rules.add(name)
        return weakened if name == self.without else condition

    def lower(self, a, b):
        return Not(self.at_most(self.height(b), self.height(a)))

    def on_one_chain(self, a, b):
        return Or(self.below(a, b), self.below(b, a))

    def all_honest(self, q, condition):
        """Liars have cast every possible vote from the start, so only the honest members of a set matter."""
        return self.every(lambda m: Implies(And(self.member(m, q), self.honest(m)), condition(m)))

    def by_quorum(self, t, condition):
        return self.some(lambda r: And(self.quorum(r, t), self.all_honest(r, condition)))

    def every(self, formula):
        return self.quantify(formula, And, ForAll)

    def some(self, formula):
        return self.quantify(formula, Or, Exists)

    def quantify(self, formula, finite, unbounded):
        if self.sizes:
            return finite([formula(*values) for values in self.values(variables_of(formula))])
        bound = self.fresh(formula)
        return unbounded(bound, formula(*bound))

    def values(self, letters):
        return itertools.product(*([BitVecVal(value, 4) for value in range(self.sizes[SORTS[letter]])] for letter in letters))

    def fresh(self, formula):
        return [FreshConst(self.sorts[letter], letter) for letter in variables_of(formula)]

    def function(self, name, signature):
        return Function(name, *(self.sorts[letter] for letter in signature))

    def any_state(self, label=''):
        return SimpleNamespace(**{name: self.function(f'{name}{label}', signature) for name, signature in self.variables.items()})
