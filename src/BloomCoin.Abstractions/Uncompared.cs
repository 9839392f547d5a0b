namespace BloomCoin.Abstractions;

/// <summary>
/// Holds a value that a record has gained after its release, and keeps the value out of the record's equality. An internal property on
/// such a field is not in the record's text or JSON either, but Orleans sends it.
/// </summary>
/// <remarks>The property needs <c>set</c>, because Orleans cannot call <c>init</c>. Set it only in an initializer.</remarks>
internal readonly record struct Uncompared<T>(T Value)
{
    public bool Equals(Uncompared<T> other) => true;

    public override int GetHashCode() => 0;
}
