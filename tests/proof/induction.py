"""Proves a model's theorem: the invariants hold at the start, every action keeps each of them, and together they imply safety."""
from functools import partial

from z3 import And, Not, Solver, unknown, unsat

from world import after

OF_AMENDMENTS = ['own_list_has_begun', 'prepared_above_the_root', 'no_vote_under_a_later_list']
OF_LISTS = ["only_one_list'", "later_lists_prepare_higher'"]

# The invariants from which a hard one follows, as far as the model has them. With all of them the solver takes too long. A prime marks an
# invariant that is already proved for the state after the action. A missing premise can only make the proof fail.
PREMISES = dict(
    anchor_covers_commits=['anchor_covers_commits', 'all_prepared_extend', 'anchor_is_prepared', 'prepared_has_a_quorum', *OF_AMENDMENTS],
    earlier_lists_have_handed_over=[
        'earlier_lists_have_handed_over', 'final_list_has_prepared', 'prepares_use_known_lists', 'later_lists_get_higher_prepares'],
    later_lists_prepare_higher=["earlier_lists_have_handed_over'", "prepared_has_a_quorum'"],
    one_prepared_at_a_height=["one_prepare_at_a_height'", "prepared_has_a_quorum'", *OF_LISTS],
    later_prepares_extend=[
        'later_prepares_extend', 'all_prepared_extend', 'anchor_is_prepared', 'final_is_prepared', 'anchor_covers_commits',
        'prepares_are_remembered', 'prepared_has_a_quorum', *OF_AMENDMENTS],
    later_prepared_extend=[
        'later_prepared_extend', 'later_prepares_extend', 'prepares_are_remembered', 'final_list_has_prepared',
        'earlier_lists_have_handed_over', 'no_vote_under_a_later_list'],
    all_prepared_extend=["one_prepared_at_a_height'", "later_prepared_extend'", "prepared_has_a_quorum'", *OF_LISTS],
    committed_on_one_chain=["all_prepared_extend'", "committed_has_a_quorum'"],
    lists_follow_each_other=['lists_follow_each_other', 'own_list_has_begun', "committed_on_one_chain'", 'an_end_has_a_proof'],
    safety=[
        'final_is_committed', 'committed_on_one_chain', 'lists_follow_each_other', 'an_end_has_a_proof', 'prepared_above_the_root',
        'committed_has_a_quorum'])

# A search gets a budget of steps and not of time, so that a busy machine reaches the same result.
ATTEMPTS, FIRST_BUDGET = 16, 500_000


def obligations(model):
    """Yields the name, the premises and the goal of each step of the proof."""
    s = model.any_state()
    before = model.invariants(s)

    def premises(name, known):
        return [known[one] for one in PREMISES.get(name, before) if one in known]

    yield 'the start', [], And(*model.invariants(model.start()).values())
    yield 'safety', premises('safety', before), model.safety(s)
    for action in model.actions:
        step = partial(getattr(model, action), s)
        (conditions, changes), known = step(*model.fresh(step)), dict(before)
        for name, goal in model.invariants(after(s, changes)).items():
            yield f'{action} keeps {name}', conditions + premises(name, known), goal
            known[name + "'"] = goal


def follows(premises, goal):
    """The length of a search depends on its seed; its verdict does not."""
    for attempt in range(ATTEMPTS):
        solver = Solver()
        solver.set(rlimit=FIRST_BUDGET << attempt // 2, random_seed=attempt)
        solver.add(*premises, Not(goal))
        if (verdict := solver.check()) != unknown:
            return verdict == unsat
    return False


def prove(model):
    """Returns whether the theorem holds, and a report."""
    assumptions, steps = model.assumptions(), list(obligations(model))
    failed = next((name for name, premises, goal in steps if not follows(assumptions + premises, goal)), None)
    invariants = len(model.invariants(model.start()))
    return failed is None, f'not proved: {failed}' if failed else f'{invariants} invariants, {len(steps)} obligations'
