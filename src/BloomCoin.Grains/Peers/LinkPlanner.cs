using BloomCoin.Abstractions;

namespace BloomCoin.Grains.Peers;

/// <summary>Decides which gateways link to each other sealer (spec/fast-blocks 4). Each link costs a copy of every message.</summary>
/// <remarks>
/// A node closes only links that it has dialled, and always keeps one of them. So two nodes that decide at the same moment stay connected,
/// and neither has to know how the other decides. A node dials further links until it has two, at two of its gateways.
/// </remarks>
internal static class LinkPlanner
{
    /// <summary>The links, and the gateways with a link, that let a node lose one of either.</summary>
    public const int Redundancy = 2;

    /// <summary>Returns the plan of one gateway.</summary>
    /// <param name="gateways">The links of each gateway, in an order that lasts. Earlier gateways keep their links.</param>
    /// <param name="reader">The index of the gateway that gets the plan.</param>
    public static LinkPlan Plan(IReadOnlyList<SealerLink[]> gateways, int reader)
    {
        var all = gateways.SelectMany((links, gateway) => links.Select(link => new Held(gateway, link))).ToList();
        var nodes = all.GroupBy(held => held.Link.Node, StringComparer.Ordinal).Select(same => same.ToList()).ToList();
        var isCovered = nodes.ToLookup(links => IsCovered(links, reader));
        return new LinkPlan(
            [.. nodes.SelectMany(FindSurplus).Where(held => held.Gateway == reader).Select(held => held.Link.Connection)],
            [.. nodes.SelectMany(links => FindCoveredTargets(links, reader)).Distinct(StringComparer.Ordinal)],
            [.. isCovered[true].Select(links => links[0].Link.Node)],
            [
                .. from links in isCovered[false]
                   where links.TrueForAll(held => held.Link.Target is null && held.Gateway != reader)
                   let dialled = links.Find(held => held.Link.Dialled is not null)
                   where dialled is not null
                   select dialled.Link.Dialled!,
            ],
            all.DistinctBy(held => held.Link.Connection).ToDictionary(held => held.Link.Connection, held => held.Link.Key));
    }

    /// <summary>Returns whether a gateway would add nothing by dialling the node of some links.</summary>
    private static bool IsCovered(List<Held> links, int gateway) =>
        links.Count >= Redundancy
        && links.Exists(held => held.Link.Dialled is not null)
        && (links.Exists(held => held.Gateway == gateway) || links.DistinctBy(held => held.Gateway).Count() >= Redundancy);

    /// <summary>Leaves the reader's own link to a target out, because the reader asks only after that link has ended.</summary>
    private static IEnumerable<string> FindCoveredTargets(List<Held> links, int reader) =>
        links.Where(held => held.Gateway != reader).Select(held => held.Link.Target).OfType<string>().Distinct(StringComparer.Ordinal)
            .Where(target => IsCovered(links.FindAll(held => held.Gateway != reader || held.Link.Target != target), reader));

    /// <summary>
    /// Returns the dialled links to one node that add nothing to earlier ones. Each configured peer keeps a link, because a sealer that
    /// starts waits for an answer from that address.
    /// </summary>
    private static IEnumerable<Held> FindSurplus(List<Held> links)
    {
        var isDialled = links.Where(held => held.Link.IsProven).ToLookup(held => held.Link.Dialled is not null);
        var kept = isDialled[false].ToList();
        foreach (var next in isDialled[true].OrderBy(held => held.Link.Target is null))
        {
            var isNewTarget = next.Link.Target is { } target && !kept.Exists(held => held.Link.Target == target);
            if (isNewTarget || !IsCovered(kept, next.Gateway)) kept.Add(next);
            else yield return next;
        }
    }

    private sealed record Held(int Gateway, SealerLink Link);
}
