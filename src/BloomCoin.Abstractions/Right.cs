using System.ComponentModel;

namespace BloomCoin.Abstractions;

/// <summary>What a caller may do (spec/members 5). Each right includes the one before, and so does its value.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Right
{
    /// <summary>Query the node.</summary>
    Read = 0b001,

    /// <summary>Also submit payments.</summary>
    Pay = 0b011,

    /// <summary>Also change the node, and make its sealer sign.</summary>
    Operate = 0b111,
}

/// <summary>The right that a client needs for a method of a grain. Without it, the call throws UnauthorizedAccessException.</summary>
[AttributeUsage(AttributeTargets.Method), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NeedsAttribute(Right right) : Attribute
{
    /// <summary>The key of a client's token in Orleans' request context.</summary>
    public const string TokenKey = "bloom.token";

    public Right Right { get; } = right;
}

/// <summary>Marks a method, or all methods of an interface, that no client may call.</summary>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Interface), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SilosOnlyAttribute : Attribute;
