using System.Reflection;
using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Api;

namespace BloomCoin.Architecture.Tests.Reference;

/// <summary>A released record keeps its text when it gets another property.</summary>
public sealed class ReleasedTextTests
{
    [Theory]
    [InlineData(typeof(PeerView), nameof(PeerView.Rank))]
    [InlineData(typeof(PhaseRound), nameof(PhaseRound.Blob))]
    [InlineData(typeof(PeerFacts), nameof(PeerFacts.Rank))]
    [InlineData(typeof(PhasesFacts), nameof(PhasesFacts.Silo))]
    [InlineData(typeof(ContributionFacts), nameof(ContributionFacts.Phases))]
    public void The_text_has_the_released_properties_in_their_order(Type record, string added)
    {
        var value = RuntimeHelpers.GetUninitializedObject(record);
        var released = record.GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(property => property.Name != added).ToList();
        foreach (var text in released.Where(property => property.PropertyType == typeof(string))) text.SetValue(value, $"<{text.Name}>");

        var members = released.Select(property => $"{property.Name} = {property.GetValue(value)}");

        Assert.Equal($"{record.Name} {{ {string.Join(", ", members)} }}", value.ToString());
    }
}
