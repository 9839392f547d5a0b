using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Peering.Protocol;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality;

/// <summary>
/// As many sealers as each quorum allows vote for the tip of every node under every definition. They seal blocks on earlier tips too, with
/// payments and with any proposal, also above a stop block.
/// </summary>
internal sealed class Liars(World world, Links links, SealerFiles files, List<Machine> nodes, Troubles troubles, Payers payers)
{
    /// <summary>The tips that nodes have had, each with the definition of the first such node.</summary>
    private readonly List<(ChainEnd End, NetworkDefinition Network)> _tips = [];

    public void Begin()
    {
        foreach (var node in nodes[..^1].Where(node => node.Seals))
            node.IsLiar = files.Tolerate(nodes.Where(one => one.IsLiar || one == node).Select(one => one.Key.Address), list => list.MayLie);
        var liars = nodes.FindAll(node => node.IsLiar);
        if (liars.Count == 0) return;
        world.Story?.Tell("", $"LIARS {string.Concat(liars.Select(liar => liar.Name))}");
        links.OnTip += silo =>
        {
            var (end, network) = (silo.Writer.End, silo.Parameters.Definition!);
            if (troubles.IsOver || _tips.Exists(known => known.End.Tip == end.Tip)) return;
            _tips.Add((end, network));
            foreach (var liar in liars) Vote(liar, end.Tip, network);

            // At once, because the honest sealers soon make a stop block final.
            if (silo.Database.State.Tip?.Stored.Block.Header.Nonce == Proposal.CarrierNonce)
                troubles.Later(world.Between(0, 0.1), () => Seal(world.Pick(liars), (end, network)));
        };
        troubles.Often(0, 3, () =>
        {
            if (_tips.Count > 0) Seal(world.Pick(liars), world.Pick(_tips[^Math.Min(3, _tips.Count)..]));
        });
    }

    private void Vote(Machine liar, ChainTip tip, NetworkDefinition network)
    {
        foreach (var list in files.Append(network).Select(file => SealerList.At(file, tip.Height)?.Hash).OfType<Hash256>().Distinct())
        {
            foreach (var ballot in Enum.GetValues<VoteKind>().Select(kind => new Ballot(kind, tip.Height, tip.Hash, list)))
            {
                var lie = new VoteSet(ballot, liar.Key.Vote(ballot, liar.Genesis)).ToArray();
                liar.Running?.Connections.ForEach(peer => peer.Send(new VotesMessage(lie)));
            }
        }
    }

    private void Seal(Machine liar, (ChainEnd End, NetworkDefinition Network) parent)
    {
        var (template, now) = (
            new BlockTemplate(parent.End, new SealedRules(parent.Network, liar.Genesis), liar.Key), world.Time.GetUtcNow());
        var run = new MiningRun(template, KuramotoProfile.Standard, now, world.Random.Next(100));
        if (liar.Running is not { } silo || template.Wait is null || !run.Advance(rounds: 5_000)) return;
        var payment =
            world.Chance(0.5) ? new BlockSelection(parent.End.Tip.Hash, 0, TransactionBatch.Of([payers.CreateSecret().Bytes])) : null;
        var carried = world.Pick<Proposal?>([null, .. silo.Amending?.GetView().Open ?? []]);
        var block = run.Seal(payment, now, parent.End with { Approved = carried, IsStopped = false });
        liar.Tell($"SEALS A RIVAL block {template.Height}, {block.Hash}");
        silo.Connections.ForEach(peer => peer.Send(new BlockMessage(block.Bytes.Span)));
    }
}
