"""The rules of spec/finality 2 with one list of sealers. Read this file first; world.py explains the names of the variables.

An action returns its conditions and its changes of the state s. Any honest sealer may take any possible action at any time, or never. That
covers delays, partitions, crashes, and every policy of sealing and of rounds. The actions are named like the methods of Decision.
"""
from types import SimpleNamespace

from z3 import And, If, Implies, Not, Or

from world import FALSE, TRUE, World, add, put


class Votes(World):
    variables = dict(
        # What a sealer stores.
        final='nb', final_list='nt', anchor='nb', anchor_list='nt', highest_prepare='nh',
        # The votes that were ever cast, each under a list.
        prepare='nbt?', commit='nbt?',
        # What any sealer has ever seen: a quorum of prepares, a quorum of commits, a final block.
        prepared='bt?', committed='bt?', called_final='bt?')
    actions = ['Prepare', 'MayPrepare', 'RaiseAnchor', 'Commit', 'RaiseFinal']

    def safety(self, s):
        """The theorem: all blocks that anybody has ever called final are on one chain."""
        return self.every(lambda a, b, t, u: Implies(And(s.called_final(a, t), s.called_final(b, u)), self.on_one_chain(a, b)))

    def start(self):
        first = {'b': self.genesis, 't': self.first_list, 'h': self.zero, '?': FALSE}
        return SimpleNamespace(**{name: lambda *_, value=first[signature[-1]]: value for name, signature in self.variables.items()})

    def Prepare(self, s, n, b, c, u):
        """Rule 1. The block extends the anchor, or else a prepared or final block c that is as high as each of the sealer's commits."""
        own_list = self.list_of(s, n, b)
        unlocked = And(
            self.below(c, b),
            Or(c == s.final(n), And(s.prepared(c, u), self.comparable(u, own_list))),
            self.rule('a commit binds', self.every(
                lambda a, t: Implies(And(s.commit(n, a, t), self.is_current(s, n, t)), Not(self.lower(c, a))))))
        conditions = [
            self.is_open(s, n, b),
            self.rule('the anchor in the best chain', Or(self.below(s.anchor(n), b), unlocked)),
            self.at_most(s.highest_prepare(n), self.height(b)),
            self.rule('one prepare at a height', s.highest_prepare(n) != self.height(b))]
        return conditions, dict(prepare=add(s.prepare, n, b, own_list), highest_prepare=put(s.highest_prepare, [n], self.height(b)))

    def MayPrepare(self, s, n, b):
        """A sealer notices a quorum of prepares, without moving its anchor."""
        conditions = [self.is_open(s, n, b), self.rule('the first vote', self.has_prepares(s, n, b))]
        return conditions, dict(prepared=add(s.prepared, b, self.list_of(s, n, b)))

    def RaiseAnchor(self, s, n, b):
        conditions, changes = self.MayPrepare(s, n, b)
        conditions.append(self.rule('the anchor only rises', Or(self.lower(s.anchor(n), b), b == s.anchor(n))))
        return conditions, changes | dict(anchor=put(s.anchor, [n], b), anchor_list=put(s.anchor_list, [n], self.list_of(s, n, b)))

    def Commit(self, s, n, b):
        """Rule 2."""
        conditions = [
            b == s.anchor(n),
            self.lower(s.final(n), b),
            self.rule('no commit below a prepare', self.at_most(s.highest_prepare(n), self.height(b))),
            self.rule('prepared under this definition', s.anchor_list(n) == self.list_of(s, n, b))]
        return conditions, dict(commit=add(s.commit, n, b, self.list_of(s, n, b)))

    def RaiseFinal(self, s, n, b):
        t, anchor_stays = self.list_of(s, n, b), And(self.lower(b, s.anchor(n)), self.below(b, s.anchor(n)))
        return [self.is_open(s, n, b), self.has_commits(s, n, b)], dict(
            final=put(s.final, [n], b),
            final_list=put(s.final_list, [n], t),
            anchor=put(s.anchor, [n], If(anchor_stays, s.anchor(n), b)),
            anchor_list=put(s.anchor_list, [n], If(anchor_stays, s.anchor_list(n), t)),
            committed=add(s.committed, b, t),
            called_final=add(s.called_final, b, t))

    def is_open(self, s, n, b):
        return And(self.lower(s.final(n), b), self.below(s.final(n), b))

    def has_prepares(self, s, n, b):
        t = self.list_of(s, n, b)
        return self.by_quorum(t, lambda m: s.prepare(m, b, t))

    def has_commits(self, s, n, b):
        t = self.list_of(s, n, b)
        return self.by_quorum(t, lambda m: self.rule('the second vote', s.commit(m, b, t), weakened=s.prepare(m, b, t)))

    def may_become_final(self, s, b, t, q):
        """Each honest sealer of the quorum q has committed the block, or still can."""
        return And(self.quorum(q, t), self.all_honest(q, lambda m: Or(s.commit(m, b, t), And(
            Not(self.is_past(s, m, t)), Implies(self.is_current(s, m, t), self.at_most(s.highest_prepare(m), self.height(b)))))))

    def invariants(self, s):
        """What holds in every state, in the order of the argument."""
        return self.about_records(s) | self.about_lists(s) | self.about_locks(s) | self.about_final_blocks(s)

    def about_records(self, s):
        every, height = self.every, self.height
        return dict(
            anchor_is_prepared=every(lambda n: And(
                self.below(s.final(n), s.anchor(n)), Or(s.anchor(n) == self.origin(s, n), s.prepared(s.anchor(n), s.anchor_list(n))))),
            final_is_prepared=every(lambda n: Or(s.final(n) == self.origin(s, n), s.prepared(s.final(n), s.final_list(n)))),
            prepares_are_remembered=every(lambda n, b, t: Implies(
                And(s.prepare(n, b, t), self.is_current(s, n, t)), self.at_most(height(b), s.highest_prepare(n)))),
            one_prepare_at_a_height=every(lambda n, a, b, t: Implies(
                And(s.prepare(n, a, t), s.prepare(n, b, t), height(a) == height(b)), a == b)),
            anchor_covers_commits=every(lambda n, b, t: Implies(
                s.commit(n, b, t), And(s.prepared(b, t), Implies(self.is_current(s, n, t), Not(self.lower(s.anchor(n), b)))))),
            prepared_has_a_quorum=every(lambda b, t: Implies(
                s.prepared(b, t), And(b != self.genesis, self.by_quorum(t, lambda m: s.prepare(m, b, t))))),
            committed_has_a_quorum=every(lambda b, t: Implies(
                s.committed(b, t), And(s.prepared(b, t), self.by_quorum(t, lambda m: s.commit(m, b, t))))))

    def about_locks(self, s):
        """The paragraph "Safety" of spec/finality 2.2, sentence by sentence."""
        every, below, lower, comparable = self.every, self.below, self.lower, self.comparable
        return dict(
            one_prepared_at_a_height=every(lambda a, b, t, u: Implies(
                And(s.prepared(a, t), s.prepared(b, u), comparable(t, u), self.height(a) == self.height(b)), a == b)),
            later_prepares_extend=every(lambda n, a, b, t, u, q: Implies(
                And(s.commit(n, a, t), s.prepare(n, b, u), comparable(t, u), lower(a, b), self.may_become_final(s, a, t, q)), below(a, b))),
            later_prepared_extend=every(lambda a, b, t, u, q, r: Implies(
                And(s.prepared(b, u), self.is_asked(s, a, t, u, r), lower(a, b), self.may_become_final(s, a, t, q)), below(a, b))),
            all_prepared_extend=every(lambda a, b, t, u, q: Implies(
                And(s.prepared(a, t), s.prepared(b, u), comparable(t, u), Not(lower(b, a)), self.may_become_final(s, a, t, q)),
                below(a, b))),
            committed_on_one_chain=every(lambda a, b, t, u: Implies(
                And(s.committed(a, t), s.committed(b, u), comparable(t, u)), self.on_one_chain(a, b))))

    # The models with changing lists replace the following methods.

    def about_lists(self, s):
        return dict(only_one_list=self.every(lambda b, t: Implies(s.prepared(b, t), t == self.first_list)))

    def about_final_blocks(self, s):
        return dict(final_is_committed=self.every(lambda b, t: Implies(s.called_final(b, t), s.committed(b, t))))

    def list_of(self, s, n, b):
        """The list of a block in the sealer's definition."""
        return self.first_list

    def origin(self, s, n):
        """The block from which the sealer's votes start."""
        return self.genesis

    def is_current(self, s, n, t):
        """Whether the sealer remembers its votes under a list."""
        return TRUE

    def is_past(self, s, n, t):
        """Whether the sealer has left a list for good."""
        return FALSE

    def comparable(self, t, u):
        """Whether votes under one list bind under the other."""
        return TRUE

    def is_asked(self, s, a, t, u, r):
        """Whether a block above a needs the prepares of t to be prepared under u."""
        return t == u
