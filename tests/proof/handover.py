"""The handover of spec/finality 2.1: entries of the file change the list, and each sealer gets them at any time, also too late."""
from z3 import And, If, Implies, Not, Or

from votes import Votes
from world import put


class Handover(Votes):
    constants = Votes.constants | dict(
        planned='ht',     # the list of a height in the newest file
        up_to='tu?')      # the order of the entries
    variables = Votes.variables | dict(last_entry='nt')
    actions = Votes.actions + ['Redefine']

    def assumptions(self):
        up_to = self.up_to
        return super().assumptions() + [
            self.every(lambda t, u: And(
                Or(up_to(t, u), up_to(u, t)), Implies(And(up_to(t, u), up_to(u, t)), t == u), up_to(self.first_list, t))),
            self.every(lambda t, u, v: Implies(And(up_to(t, u), up_to(u, v)), up_to(t, v))),
            self.every(lambda h, i: Implies(self.at_most(h, i), up_to(self.planned(h), self.planned(i))))]

    def Redefine(self, s, n, t):
        return [self.rule('no entry is removed', self.up_to(s.last_entry(n), t))], dict(last_entry=put(s.last_entry, [n], t))

    def has_prepares(self, s, n, b):
        own_list = self.list_of(s, n, b)
        return self.some(lambda q: And(
            self.all_honest(q, lambda m: s.prepare(m, b, own_list)),
            self.quorum(q, own_list),
            self.rule('the handover', self.every(lambda t: Implies(self.is_in_charge(s, n, b, t), self.quorum(q, t))))))

    def is_in_charge(self, s, n, b, t):
        """Every list from that of the final block's commits to that of b, even one whose heights are all final."""
        has_open_height = self.some(lambda h: And(
            Not(self.at_most(h, self.height(s.final(n)))), self.at_most(h, self.height(b)), t == self.list_at(s, n, h)))
        return self.rule(
            'late entries are in charge',
            And(self.up_to(s.final_list(n), t), self.up_to(t, self.list_of(s, n, b))),
            weakened=Or(t == s.final_list(n), has_open_height))

    def may_be_prepared(self, s, a, t, r):
        """Each honest sealer of the quorum r has prepared the block under t, or has not voted under a later list yet."""
        return And(self.quorum(r, t), self.all_honest(
            r, lambda m: Or(s.prepare(m, a, t), self.up_to(self.list_at(s, m, s.highest_prepare(m)), t))))

    def about_lists(self, s):
        every, up_to, lower = self.every, self.up_to, self.lower
        return dict(
            final_list_has_prepared=every(lambda n: Or(s.final_list(n) == self.first_list, s.prepared(s.final(n), s.final_list(n)))),
            prepares_use_known_lists=every(lambda n, b, t: Implies(s.prepare(n, b, t), up_to(t, self.list_at(s, n, s.highest_prepare(n))))),
            later_lists_get_higher_prepares=every(lambda n, a, b, t, u: Implies(
                And(s.prepare(n, a, t), s.prepare(n, b, u), Not(up_to(u, t))), lower(a, b))),
            earlier_lists_have_handed_over=every(lambda a, b, t, u, r: Implies(
                And(s.prepared(b, u), Not(up_to(u, t)), self.may_be_prepared(s, a, t, r)), lower(a, b))),
            later_lists_prepare_higher=every(lambda a, b, t, u: Implies(
                And(s.prepared(a, t), s.prepared(b, u), Not(up_to(u, t))), lower(a, b))))

    def list_at(self, s, n, h):
        return If(self.up_to(s.last_entry(n), self.planned(h)), s.last_entry(n), self.planned(h))

    def list_of(self, s, n, b):
        return self.list_at(s, n, self.height(b))

    def is_asked(self, s, a, t, u, r):
        return And(self.up_to(t, u), self.may_be_prepared(s, a, t, r))
