"""The rules of spec/amendments 2: a list votes from its root up to a stop block, which is the root of the next list."""
from z3 import And, Implies, Not, Or

from votes import Votes
from world import add, put


class Amendments(Votes):
    constants = Votes.constants | dict(
        root='tb',
        stop='tb?')    # the block is the first stop block of the list on its branch
    variables = Votes.variables | dict(
        own_list='nt',
        # What has happened: the roots that were adopted, and for each replaced list its stop block and the block that was committed.
        begun='b?', ended='t?', end='tb', proof='tb')
    actions = Votes.actions + ['Adopt']

    def assumptions(self):
        return super().assumptions() + [
            self.root(self.first_list) == self.genesis,
            self.every(lambda t, u: Implies(self.root(t) == self.root(u), t == u)),    # the list hash covers the root
            self.every(lambda t, b: Implies(self.stop(t, b), And(self.below(self.root(t), b), self.root(t) != b))),
            self.every(lambda t, a, b: Implies(And(self.stop(t, a), self.stop(t, b), self.below(a, b)), a == b))]

    def start(self):
        s = super().start()
        s.begun = lambda b: b == self.genesis
        return s

    def RaiseFinal(self, s, n, b):
        """Rule 4: commits make no block above a stop block final."""
        conditions, changes = super().RaiseFinal(s, n, b)
        return conditions + [self.rule('no attempt is final', self.is_before_stop(s.own_list(n), b))], changes

    def Adopt(self, s, n, b, u):
        """Rule 5: the commits for b make the stop block below it final, and the sealer votes anew under the list u."""
        t, root = s.own_list(n), self.root(u)
        return [self.stop(t, root), self.below(root, b), self.has_commits(s, n, b)], dict(
            own_list=put(s.own_list, [n], u), highest_prepare=put(s.highest_prepare, [n], self.zero),
            final=put(s.final, [n], root), final_list=put(s.final_list, [n], u),
            anchor=put(s.anchor, [n], root), anchor_list=put(s.anchor_list, [n], u),
            begun=add(s.begun, root), ended=add(s.ended, t), end=put(s.end, [t], root), proof=put(s.proof, [t], b),
            committed=add(s.committed, b, t), called_final=add(s.called_final, root, u))

    def is_before_stop(self, t, b):
        return self.every(lambda c: Not(And(self.stop(t, c), self.below(c, b))))

    def about_lists(self, s):
        return {}

    def about_final_blocks(self, s):
        every, below, root = self.every, self.below, self.root

        def precedes(t, u):
            return And(s.ended(t), below(s.end(t), root(u)))

        return dict(
            own_list_has_begun=every(lambda n: And(
                s.begun(self.origin(s, n)), below(self.origin(s, n), s.final(n)),
                s.anchor_list(n) == s.own_list(n), s.final_list(n) == s.own_list(n))),
            no_vote_under_a_later_list=every(lambda n, b, t: Implies(
                Or(s.prepare(n, b, t), s.commit(n, b, t)), Or(self.is_current(s, n, t), self.is_past(s, n, t)))),
            prepared_above_the_root=every(lambda b, t: Implies(s.prepared(b, t), And(below(root(t), b), b != root(t)))),
            an_end_has_a_proof=every(lambda t: Implies(s.ended(t), And(
                s.committed(s.proof(t), t), below(s.end(t), s.proof(t)), self.stop(t, s.end(t)), s.begun(s.end(t))))),
            lists_follow_each_other=every(lambda t, u: Implies(
                And(s.begun(root(t)), s.begun(root(u)), t != u), Or(precedes(t, u), precedes(u, t)))),
            final_is_committed=every(lambda b, t: Implies(s.called_final(b, t), And(
                s.begun(root(t)), Or(b == root(t), And(s.committed(b, t), self.is_before_stop(t, b)))))))

    def list_of(self, s, n, b):
        return s.own_list(n)

    def origin(self, s, n):
        return self.root(s.own_list(n))

    def is_current(self, s, n, t):
        return s.own_list(n) == t

    def is_past(self, s, n, t):
        return self.lower(self.root(t), self.origin(s, n))

    def comparable(self, t, u):
        return t == u
